#!/bin/sh
# Stops the node and its applications before a removal, while the program is still there.
set -eu

# dpkg passes "remove", and rpm the number of versions that remain. Anything else is an upgrade.
case $1 in remove | 0) ;; *) exit 0 ;; esac

# Such a unit runs another installation.
if ! grep -qs '^ExecStart=.*/opt/aether' /etc/systemd/system/aether.service; then
  if [ -d /run/systemd/system ]; then
    systemctl stop aether aether-applications aether-isolation.socket || true
    # Ends what an older runner has left.
    systemctl kill --signal=KILL aether 2>/dev/null || true
  fi
  ! command -v systemctl >/dev/null || systemctl --quiet disable aether || true
fi
rm -f /usr/lib/aether/.installed
