#!/bin/sh
# SSH_ASKPASS of `baton new --password-file`.
printf '%s\n' "$BATON_PASSWORD"
