# shellcheck shell=sh
# Starts the Dovecot of the configuration file $1.
# Processes of a master that was killed may hold its ports for a moment.
for pause in 0.2 0.5 1 1; do
    dovecot -c "$1" && exit 0
    sleep "$pause"
done
exec dovecot -c "$1"
