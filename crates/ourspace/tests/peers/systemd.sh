# After each step, prints whether the node runs and whether it starts at login.
set -eu
if [ $# = 0 ]; then
    group=$(findmnt -fn -t cgroup2 -o TARGET)$(sed -n 's/^0:://p' /proc/self/cgroup)/ourspace-test-$$
    mkdir "$group"
    trap 'find "$group" -depth -type d -delete' EXIT
    sh -ec 'echo $$ > "$1/cgroup.procs"
        exec timeout -s KILL 200 unshare --cgroup --net --pid --mount-proc --kill-child sh "$0" inside' "$0" "$group"
    exit
fi
ip link set lo up
mount -t tmpfs none /sys/fs/cgroup
mount -t cgroup2 none /sys/fs/cgroup
mount -t tmpfs none /run
export XDG_RUNTIME_DIR=/run/user/0
mkdir -p /run/systemd/system $XDG_RUNTIME_DIR

wait_for() { until "$@" >/dev/null 2>&1; do sleep 0.2; done; }
serving() { "$PROGRAM" phone --json | grep '"running": true'; }
report() { echo "$1" $("$PROGRAM" service status | sed -n '1,2s/.*: //p'); }
log_in() {
    /lib/systemd/systemd --user >&2 &
    wait_for systemctl --user is-active default.target
}
log_in_again() { kill $!; wait; log_in; }

log_in
"$PROGRAM" service install -- --local >&2
report installed
systemctl --user kill -s KILL 'ourspace*'
sleep 1
wait_for serving
report crashed
"$PROGRAM" stop >&2
# Longer than the delay before a restart.
sleep 6
report stopped
"$PROGRAM" open --no-browser >/dev/null
systemctl --user -q is-active 'ourspace*'
report opened
log_in_again
wait_for serving
report login
"$PROGRAM" service uninstall >&2
log_in_again
report uninstalled

# The first run offers it, and the service keeps the options of that run.
export OURSPACE_HOME="$HOME/new"
link=$("$PROGRAM" open --no-browser -- --local --no-tox | tail -n 1)
app=${link%/enter/*}
browser() { curl -fsSL -b "$HOME/jar" -c "$HOME/jar" -H "Origin: $app" "$@"; }
browser "$link" >/dev/null
password='insecure test password'
browser -F "password=$password" -F "again=$password" -F later=1 "$app/words" | grep 'Start at login' >/dev/null
browser -d on=true "$app/settings/startup" >/dev/null
report app
grep -c '"--local" "--no-tox"$' "$HOME"/.config/systemd/user/*.service
