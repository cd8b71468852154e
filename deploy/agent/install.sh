#!/bin/sh
# Installs or upgrades the agent; run it as root in the unpacked distribution.
#   /usr/bin/millrace-agent, /usr/share/millrace-agent   the program; replaced
#   /usr/share/doc/millrace-agent                        its manual
#   /etc/millrace-agent/agent.json                       the configuration; kept when it is there
#   /etc/default/millrace-agent                          the service's environment, for its access key; kept when it is there
#   /var/lib/millrace-agent                              positions; kept
#   millrace-agent.service                               not started, not restarted
#   DESTDIR   install under this directory instead, without making the user
set -eu
umask 022

here=$(cd "$(dirname "$0")" && pwd)
root=${DESTDIR:-}
if [ -z "$root" ]; then
    [ "$(id -u)" -eq 0 ] || { echo 'install.sh: run it as root, or set DESTDIR' >&2; exit 1; }
    getent group millrace-agent >/dev/null || groupadd --system millrace-agent
    getent passwd millrace-agent >/dev/null ||
        useradd --system --gid millrace-agent --home-dir /var/lib/millrace-agent --no-create-home --shell /usr/sbin/nologin \
            millrace-agent
fi

install -d "$root/usr/bin" "$root/usr/share/millrace-agent" "$root/usr/share/doc/millrace-agent" "$root/etc/default" "$root/lib/systemd/system"
install -d -m 0750 "$root/etc/millrace-agent"
# Other versions' libraries must not stay beside the new ones.
rm -rf "$root/usr/share/millrace-agent/lib"
cp -R "$here/lib" "$root/usr/share/millrace-agent/lib"
install -m 0755 "$here/bin/millrace-agent" "$root/usr/bin/millrace-agent"
# Earlier versions installed their pages at the top.
rm -f "$root/usr/share/doc/millrace-agent/"*.md
for part in build reference; do
    install -d "$root/usr/share/doc/millrace-agent/$part"
    install -m 0644 "$here/docs/$part/"*.md "$root/usr/share/doc/millrace-agent/$part/"
done
# The service has a user of its own, and the archive may have been unpacked under a stricter mask.
chmod -R u=rwX,go=rX "$root/usr/share/millrace-agent" "$root/usr/share/doc/millrace-agent"
install -m 0644 "$here/LICENSE" "$here/NOTICE" "$here/THIRD-PARTY.txt" "$root/usr/share/doc/millrace-agent/"
install -m 0644 "$here/systemd/millrace-agent.service" "$root/lib/systemd/system/millrace-agent.service"
[ -e "$root/etc/millrace-agent/agent.json" ] || install -m 0640 "$here/etc/agent.json" "$root/etc/millrace-agent/agent.json"
[ -e "$root/etc/default/millrace-agent" ] || install -m 0600 "$here/etc/millrace-agent.default" "$root/etc/default/millrace-agent"
if [ -z "$root" ]; then
    chown root:millrace-agent /etc/millrace-agent /etc/millrace-agent/agent.json
    systemctl daemon-reload 2>/dev/null || true
    echo 'Installed. Look at /etc/millrace-agent/agent.json, then: systemctl enable --now millrace-agent'
fi
