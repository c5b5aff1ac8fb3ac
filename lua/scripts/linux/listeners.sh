# shellcheck shell=sh
# Prints whether a process listens on the TCP port $1, at a wildcard address or at one of the addresses in $2.
# With -p in $3 it names the process, which takes much longer.
sockets=$(ss -Hltn ${3:+"$3"} "sport = :$1") || exit 1
while read -r _ _ _ local _ process; do
    address=${local%:*} address=${address%\%*} address=${address#\[} address=${address#::ffff:}
    address=${address%\]}
    case " * 0.0.0.0 :: 127.0.0.1 ::1 $2 " in
    *" $address "*) ;;
    *)
        # $2 may have a host name, or another spelling of an IPv6 address.
        # shellcheck disable=SC2086
        timeout 1 getent ahosts $2 | cut -d ' ' -f 1 | grep -Fxq -- "$address" || continue
        ;;
    esac
    case $process in
    *pid=*) name=${process#*\"} pid=${process#*pid=} && echo "running: pid ${pid%%,*} (${name%%\"*})" ;;
    *) echo 'running: a process' ;;
    esac
    exit 0
done <<END
$sockets
END
echo 'stopped: nobody listens'
