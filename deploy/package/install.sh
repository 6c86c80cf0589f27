#!/bin/sh
# Runs after an installation or upgrade: as postinst of the .deb, and as %posttrans of the .rpm.
# A node that does not start is reported, but does not leave the package half installed.
set -eu

SETTINGS=/etc/aether
DATA=/var/lib/aether
LOCAL_UNIT=/etc/systemd/system/aether.service

# Tells an upgrade from an installation, which dpkg's arguments do not after a removal.
INSTALLED=/usr/lib/aether/.installed

# Longer than a start on a slow machine. After this time the start continues in the background.
START_SECONDS=120

has_systemd() { [ -d /run/systemd/system ]; }

# Debian's way to forbid starts, as image builders and configuration management use it.
may_run() {
  has_systemd || return 1
  [ ! -x /usr/sbin/policy-rc.d ] || /usr/sbin/policy-rc.d aether "$1" 2>/dev/null || [ $? = 104 ]
}

# A home in the data directory would put saved tokens into every copy of the data.
create_user() {
  getent group aether >/dev/null || groupadd --system aether
  getent passwd aether >/dev/null ||
    useradd --system --gid aether --home-dir $SETTINGS -M --shell /usr/sbin/nologin aether
}

create_directories() {
  [ -d $SETTINGS ] || install -d -m 755 -o aether -g aether $SETTINGS
  [ -d $DATA ] || install -d -m 700 -o aether -g aether $DATA
}

has_data() { [ -e $DATA/engine ] || [ -e $DATA/consensus ]; }

# The file has only comments: the node itself applies the safe defaults, and creates its secrets.
create_settings() {
  [ ! -e $SETTINGS/aether.toml ] && [ ! -L $SETTINGS/aether.toml ] || return 0
  install -m 640 -g aether /dev/null $SETTINGS/aether.toml.new
  cat >$SETTINGS/aether.toml.new <<END
# All settings: /usr/lib/aether/docs/reference/settings.md
# After a change, run: sudo aether start --check && sudo systemctl restart aether

# To accept requests from other machines, with a certificate from Let's Encrypt:
# public_url = "https://repo.example.com"
# auto_https = true
END
  sync $SETTINGS/aether.toml.new
  mv $SETTINGS/aether.toml.new $SETTINGS/aether.toml
  sync $SETTINGS
}

# run_unit start|try-restart
run_unit() {
  timeout $START_SECONDS systemctl "$1" aether && return
  echo 'Aether is not running. To see why, run: sudo systemctl status aether'
  return 1
}

# Fails unless the node runs afterwards.
start_node() {
  if systemctl is-enabled aether 2>/dev/null | grep -q masked; then
    echo 'Aether was not started, because its unit is masked. To start it, run:'
    echo '    sudo systemctl unmask aether && sudo systemctl enable --now aether'
    return 1
  fi
  ! command -v systemctl >/dev/null || systemctl --quiet enable aether || true
  if ! may_run start; then
    echo 'Aether was not started. To start it, run: sudo systemctl start aether'
    return 1
  fi
  run_unit start && echo "Aether is running. $(systemctl show --property StatusText --value aether)"
}

upgrade_node() {
  has_systemd && systemctl --quiet is-active aether || return 0
  # The check must find what the restart will find.
  systemctl start aether-isolation.socket 2>/dev/null || true
  # In a directory with a data folder or settings, the command would check that node instead.
  if ! identity=$(cd /usr/lib/aether && env -i PATH="$PATH" /usr/bin/aether start --check --json); then
    echo 'Aether still runs the previous version, because the new version would not start.'
    echo 'Fix the error above or install the previous package, then run: sudo aether cluster rolling-restart'
  elif echo "$identity" | grep -q '"id":'; then
    echo 'This node is a cluster member, so it was not restarted and still runs the previous version.'
    echo 'Upgrade the package on all members, then run these commands on one member:'
    echo '    sudo aether cluster rolling-restart'
    echo '    sudo aether infra upgrade'
  elif echo "$identity" | grep -q '"steps":\["'; then
    echo 'Aether still runs the previous version, because the new version requires the action above.'
    echo 'When you are ready, run: sudo systemctl restart aether'
  elif ! may_run restart; then
    echo 'Aether still runs the previous version. To switch, run: sudo systemctl restart aether'
  elif run_unit try-restart; then
    echo 'Aether was restarted. To check the versions of its services, run: sudo aether doctor'
  fi
}

explain_sign_in() {
  echo 'For a link that signs you in to the console, run: sudo aether console'
  [ ! -e $SETTINGS/admin.token ] || echo "The administrator's token is in $SETTINGS/admin.token."
  echo 'Commands need no token with sudo, for example: sudo aether repo add central'
  [ ! -e $SETTINGS/encryption.key ] || echo "Keep a copy of $SETTINGS/encryption.key elsewhere."
}

explain_move() {
  cat <<END
$LOCAL_UNIT overrides the package's unit, and still runs Aether from /opt/aether.
To switch to the package and keep your settings and data, run:
    sudo mv $LOCAL_UNIT $SETTINGS/aether.service.old
    sudo systemctl reenable aether
    sudo systemctl restart aether
If you edited that unit, repeat your changes with sudo systemctl edit aether before the restart.
In a cluster, restart one member at a time. Delete /opt/aether only after the next reboot.
END
}

[ "${1:-}" != abort-upgrade ] || exit 0
create_user
create_directories
! has_systemd || systemctl daemon-reload || true

if grep -qs '^ExecStart=.*/opt/aether' $LOCAL_UNIT; then
  explain_move
elif [ -e $INSTALLED ]; then
  upgrade_node
elif has_systemd && systemctl --quiet is-active aether; then
  upgrade_node
elif has_data; then
  echo "The existing settings in $SETTINGS and the existing data were kept."
  start_node || true
else
  create_settings
  if start_node; then explain_sign_in; fi
  echo "The settings are in $SETTINGS/aether.toml. Next steps: /usr/lib/aether/docs/operate/install.md"
fi
touch $INSTALLED
