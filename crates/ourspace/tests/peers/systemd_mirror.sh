# Runs the mirror's unit under a system manager, in namespaces with a private /etc, /run and /var.
set -eu
if [ $# = 0 ]; then
    group=$(findmnt -fn -t cgroup2 -o TARGET)$(sed -n 's/^0:://p' /proc/self/cgroup)/ourspace-test-$$
    mkdir "$group"
    trap 'find "$group" -depth -type d -delete' EXIT
    sh -ec 'echo $$ > "$1/cgroup.procs"
        exec timeout -s KILL 120 unshare --cgroup --net --uts --ipc --pid --mount-proc --kill-child sh "$0" boot' "$0" "$group" || echo failed
    cat report
elif [ "$1" = boot ]; then
    mount -t tmpfs none /sys/fs/cgroup
    mount -t cgroup2 none /sys/fs/cgroup
    mount --bind -o ro /proc/sys /proc/sys
    for folder in /run /var /usr/local; do mount -t tmpfs -o mode=755 none $folder; done
    mkdir -p /var/tmp /var/lib /usr/local/bin /run/units /run/etc/default
    cp /etc/passwd /etc/group /etc/nsswitch.conf /run/etc
    mount --bind /run/etc /etc
    # A private /dev, so that the manager finds no console and no devices of this computer.
    mkdir -p /run/dev/pts /run/dev/shm
    cp -a /dev/null /dev/zero /dev/full /dev/random /dev/urandom /dev/tty /dev/ptmx /run/dev
    mount --bind /run/dev /dev
    touch /usr/local/bin/ourspace
    mount --bind "$PROGRAM" /usr/local/bin/ourspace
    systemd-sysusers "$DIST/sysusers.conf" >&2
    install -m 644 cert.pem key.pem authority.pem /etc
    echo 'OURSPACE_OPTIONS="--local --node-port 4999 --domain localhost --tls-cert /etc/cert.pem --tls-key /etc/key.pem"' > /etc/default/ourspace-mirror
    # No other units exist, so nothing else starts.
    cp "$DIST/ourspace-mirror.service" /run/units
    echo '[Unit]' > /run/units/sysinit.target
    cat > /run/units/test.service <<END
[Unit]
SuccessAction=exit-force
FailureAction=exit-force
[Service]
ExecStart=sh "$0" check
StandardOutput=file:$PWD/report
END
    exec env container=test SYSTEMD_UNIT_PATH=/run/units SYSTEMD_GENERATOR_PATH=/run/none \
        setpriv --bounding-set=-sys_module,-sys_time,-sys_boot,-sys_rawio /lib/systemd/systemd --unit=test.service --log-target=null --show-status=no
else
    mirror() { HOME=/var/lib/ourspace setpriv --reuid=ourspace --regid=ourspace --clear-groups ourspace "$@"; }
    serving() { until mirror doctor 2>&1 | grep -q /tcp/4999; do sleep 0.3; done; }
    systemctl start ourspace-mirror
    serving
    mirror host pair | grep -c 'host add ourspace-mirror:'
    curl -fsS -o /dev/null -w '%{remote_port}\n' --cacert /etc/authority.pem https://localhost/
    systemctl kill -s KILL ourspace-mirror
    sleep 1
    serving
    systemctl stop ourspace-mirror
    systemctl show -P Result ourspace-mirror
    stat -c '%U %a' /var/lib/ourspace
fi
