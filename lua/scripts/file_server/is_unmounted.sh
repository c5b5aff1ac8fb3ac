# shellcheck shell=sh
# Exits with 3 if the directory $1 is on a mount of NFS or SMB. It does not touch the directory, which may hang.
awk -v path="$1/" '$3 ~ /^(nfs4?|cifs|smb3)$/ {
    gsub(/\\040/, " ", $2)
    if (index(path, $2 "/") == 1) exit 3
}' /proc/self/mounts
