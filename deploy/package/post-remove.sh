#!/bin/sh
# Says what a removal or purge leaves. The keys stay with the data, which cannot be opened without them.
set -eu

# dpkg passes "remove" or "purge", and rpm the number of versions that remain.
case $1 in remove | purge | 0) ;; *) exit 0 ;; esac

[ ! -d /run/systemd/system ] || systemctl daemon-reload || true

# apt purge passes "remove" first, so the two messages differ.
if [ "$1" = remove ]; then
  echo "Aether's data and settings were kept. A new installation of the package will use them."
  exit 0
fi
cat <<END
These were not deleted, because they may hold the only copy of your artifacts and keys:
    /var/lib/aether    the data, unless the settings name another directory
    /etc/aether        the settings, and the keys that the data and the backups need
To delete them permanently, and the user aether too, run:
    sudo rm -rf /var/lib/aether /etc/aether && sudo userdel aether
END
