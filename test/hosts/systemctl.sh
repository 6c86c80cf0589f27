#!/bin/sh
# Stands in for `systemctl start|kill aether`, following systemd.exec(5) and systemd.service(5).
set -eu
setting() { sed -n "s/^$1=//p" /etc/systemd/system/aether.service; }
run=/var/lib/systemd

supervise() {
  user=$(setting User)
  state=/var/lib/$(setting StateDirectory)
  # systemd gives the state directory to the user, but not the configuration directory.
  mkdir -p "$state" "/etc/$(setting ConfigurationDirectory)"
  [ "$(stat -c %u "$state")" = "$(id -u "$user")" ] || chown -R "$user:" "$state"
  cd "$(setting WorkingDirectory)"
  setpriv --reuid "$(id -u "$user")" --regid "$(id -g "$user")" --clear-groups \
    env -i PATH="$PATH" STATE_DIRECTORY="$state" $(setting Environment) $(setting ExecStart) &
  echo $! >$run/pid
  wait $! && code=0 || code=$?
  case $code in
    0 | "$(setting RestartPreventExitStatus)") rm $run/pid ;;
    *) sleep "$(setting RestartSec)" && supervise ;;
  esac
}

case $1 in
  start)
    exec >>$run/journal 2>&1
    [ -e $run/pid ] || supervise &
    ;;
  kill) kill -9 "$(cat $run/pid)" ;;
  *) exit 2 ;;
esac
