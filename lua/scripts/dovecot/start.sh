# shellcheck shell=sh
# Starts the Dovecot instance with the configuration file $1. It retries, because the children of a killed master may
# still hold the ports for a moment.
for pause in 0.2 0.5 1 1; do
    dovecot -c "$1" && exit 0
    sleep "$pause"
done
exec dovecot -c "$1"
