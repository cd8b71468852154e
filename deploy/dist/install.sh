#!/bin/sh
# Installs or upgrades Millrace as a Debian package would lay it out; run it as root in the unpacked distribution.
#   /usr/bin/millrace, /usr/share/millrace, /usr/share/doc/millrace   the program; replaced
#   /etc/millrace, /etc/default/millrace*                             settings; kept when they are there, else made with a new cluster.secret
#   /var/lib/millrace                                                 records; kept
#   millrace.service, millrace-backup.timer                           not started, not restarted
#   DESTDIR   install under this directory instead, without making the user
set -eu
umask 022

here=$(cd "$(dirname "$0")" && pwd)
root=${DESTDIR:-}
if [ -z "$root" ]; then
    [ "$(id -u)" -eq 0 ] || { echo 'install.sh: run it as root, or set DESTDIR' >&2; exit 1; }
    getent group millrace >/dev/null || groupadd --system millrace
    getent passwd millrace >/dev/null ||
        useradd --system --gid millrace --home-dir /var/lib/millrace --no-create-home --shell /usr/sbin/nologin millrace
fi

install -d "$root/usr/bin" "$root/usr/share/millrace" "$root/usr/share/doc/millrace" "$root/etc/default" "$root/lib/systemd/system"
install -d -m 0750 "$root/etc/millrace" "$root/var/lib/millrace"
# Other versions' libraries must not stay beside the new ones.
rm -rf "$root/usr/share/millrace/lib"
cp -R "$here/lib" "$root/usr/share/millrace/lib"
install -m 0755 "$here/bin/millrace" "$root/usr/bin/millrace"
# Earlier versions had all pages in this directory, where they would go out of date.
rm -f "$root/usr/share/doc/millrace/"*.md
cp -R "$here/docs/." "$root/usr/share/doc/millrace/"
# The service has a user of its own, and the archive may have been unpacked under a stricter mask.
chmod -R u=rwX,go=rX "$root/usr/share/millrace" "$root/usr/share/doc/millrace"
install -m 0644 "$here/LICENSE" "$here/NOTICE" "$here/THIRD-PARTY.txt" "$root/usr/share/doc/millrace/"
install -m 0644 "$here/systemd/"* "$root/lib/systemd/system/"
settings=$root/etc/millrace/millrace.yaml
if [ ! -e "$settings" ] && [ ! -L "$settings" ]; then
    secret=$(od -An -N16 -tx1 /dev/urandom | tr -d ' \n')
    [ ${#secret} -eq 32 ] || { echo 'install.sh: cannot generate cluster.secret from /dev/urandom' >&2; exit 1; }
    install -m 0640 /dev/null "$settings.new"
    # Not in sed's arguments, which every account can see.
    sed -f - "$here/etc/millrace.yaml" >"$settings.new" <<SCRIPT
s/^  secret: ""\$/  secret: "$secret"/
SCRIPT
    mv "$settings.new" "$settings"
fi
[ -e "$root/etc/default/millrace" ] || install -m 0644 "$here/etc/millrace.default" "$root/etc/default/millrace"
[ -e "$root/etc/default/millrace-backup" ] || install -m 0600 "$here/etc/millrace-backup.default" "$root/etc/default/millrace-backup"
if [ -z "$root" ]; then
    chown root:millrace /etc/millrace /etc/millrace/millrace.yaml
    chown millrace:millrace /var/lib/millrace
    systemctl daemon-reload 2>/dev/null || true
    echo 'Installed. Look at /etc/millrace/millrace.yaml, then: systemctl enable --now millrace'
    echo 'For the first access key: millrace access-key create --server-settings /etc/millrace/millrace.yaml'
fi
