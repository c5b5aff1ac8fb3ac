# shellcheck shell=sh
# shellcheck disable=SC2016  # follows linux/sockets.sh; for bash
# Connects to each of these local ports whose queue is empty, and has room for more than that connection.
ports=" $* "
fetch_sockets tcp state listening || exit
parse_sockets | while read -r _ _ queue backlog _ _ _ port address; do
    case $ports in *" $port "*) ;; *) continue ;; esac
    if [ "$queue" = 0 ] && [ "$backlog" -gt 1 ]; then
        ports="${ports%% "$port" *} ${ports##* "$port" }"
        [ "$address" != '*' ] || address=127.0.0.1
        run_limited 1 bash -c 'exec 3<>"/dev/tcp/$0/$1"' "$address" "$port"
    fi
done
