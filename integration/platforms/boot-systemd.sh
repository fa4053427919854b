#!/usr/bin/env bash
# Like boot-kernel.sh, but the guest resembles a contributor's machine: systemd is PID 1, and there is only cgroup v2. The guest
# may write to its view of this machine's files; the changes stay in its memory. TMPDIR is an empty ext4 disk.
#
#   boot-systemd.sh KERNEL_FOLDER COMMAND…
set -euo pipefail
export PATH="$PATH:/usr/sbin"
kernel=$1
shift
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir -p "$work"/root/{bin,host,proc,dev,memory,guest} "$work/units"
cp "$(command -v busybox)" "$work/root/bin/"
(cd "$kernel" && find lib -type f | grep -E '/(9p|virtio|fscache|netfs|overlayfs)/' | xargs cp --parents -t "$work/root")
mkfs.ext4 -q "$work/disk" 4G >/dev/null

# These are the only units, so none of this machine's services starts. Docker and runc reach systemd over D-Bus.
write_unit() { printf '%s\n' '[Unit]' DefaultDependencies=no "${@:2}" >"$work/units/$1"; }
write_unit dbus.socket '[Socket]' ListenStream=/run/dbus/system_bus_socket
write_unit dbus.service Requires=dbus.socket '[Service]' 'ExecStart=/usr/bin/dbus-daemon --system --address=systemd: --nofork --nopidfile'
write_unit command.service {Wants,After}=dbus.service '[Service]' "ExecStart=/bin/bash $work/command" StandardOutput=tty TasksMax=infinity
cat >"$work/command" <<COMMAND
export PATH=${PATH@Q} HOME=${HOME@Q} XDG_CACHE_HOME='${XDG_CACHE_HOME:-$HOME/.cache}' TMPDIR=/guest-disk
busybox modprobe -a crc32c_generic ext4 virtio_blk tun veth br_netfilter
mkdir \$TMPDIR && mount /dev/vda \$TMPDIR && cd ${PWD@Q} && ${*@Q}
busybox poweroff -f
COMMAND
cat >"$work/root/init" <<INIT
#!/bin/busybox sh
/bin/busybox --install -s /bin
mount -t proc proc /proc
depmod
modprobe -a virtio_pci 9pnet_virtio 9p overlay
mount -t 9p -o trans=virtio,ro,cache=loose,msize=512000 host /host
mount -t tmpfs tmpfs /memory
mkdir /memory/upper /memory/work
mount -t overlay -o lowerdir=/host,upperdir=/memory/upper,workdir=/memory/work overlay /guest
mount -t devtmpfs dev /guest/dev
mkdir -p /guest/usr/lib/modules
mount -o bind /host$kernel/lib/modules /guest/usr/lib/modules
ln -sf $(command -v busybox) /guest/usr/sbin/modprobe
# If this machine is a container, systemd must not take the guest for one.
rm -f /guest/.dockerenv
SYSTEMD_UNIT_PATH=$work/units SYSTEMD_GENERATOR_PATH=/none exec switch_root /guest /lib/systemd/systemd --unit=command.service
INIT
chmod +x "$work/root/init"
(cd "$work/root" && find . | busybox cpio -o -H newc) >"$work/initrd" 2>/dev/null

qemu-system-x86_64 -accel tcg -cpu max -m 3072 -nic none -display none -serial stdio -no-reboot \
  -kernel "$kernel"/boot/vmlinuz-* -initrd "$work/initrd" -append 'console=ttyS0 quiet panic=-1 mitigations=off cgroup_no_v1=all apparmor=0' \
  -drive "file=$work/disk,format=raw,if=virtio,cache=unsafe" \
  -virtfs local,path=/,mount_tag=host,security_model=none,readonly=on,multidevs=remap </dev/null &
trap 'kill $!' TERM
wait $!
