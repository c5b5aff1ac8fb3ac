# shellcheck shell=sh
# Prints the settings and services that postfix_settings.lua reads. Follows common.sh.
run_postconf -x queue_directory mail_owner compatibility_level mydestination virtual_mailbox_domains \
    local_transport mailbox_transport virtual_transport smtpd_sasl_auth_enable smtpd_sasl_type smtpd_sasl_path \
    smtpd_milters non_smtpd_milters smtpd_tls_wrappermode smtpd_upstream_proxy_protocol default_process_limit \
    master_service_disable &&
    run_postconf -Mx && exit 0
echo "postconf can't read Postfix's configuration" >&2
exit 1
