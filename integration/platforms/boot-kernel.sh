#!/usr/bin/env bash
# Boots a kernel of scripts/setup-kernels.sh in qemu, and runs a command there as root, in the current folder. The guest is
# emulated in software, has no network card, and sees this machine's files read-only.
#
#   boot-kernel.sh KERNEL_FOLDER COMMAND…
set -euo pipefail
kernel=$1
shift
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

mkdir -p "$work"/root/{bin,sbin,host,proc,dev}
cp -r "$kernel/lib" "$work/root/"
cp "$(command -v busybox)" "$work/root/bin/"
# The kernel loads the modules of nftables when a rule needs them, as on a real node.
ln -s ../bin/busybox "$work/root/sbin/modprobe"
cat >"$work/root/init" <<INIT
#!/bin/busybox sh
/bin/busybox --install -s /bin
mount -t proc proc /proc
depmod
for module in virtio_pci 9pnet_virtio 9p crc32c_generic veth; do modprobe \$module; done
mount -t 9p -o trans=virtio,ro,cache=loose,msize=512000 host /host
mount -t proc proc /host/proc
mount -t sysfs sys /host/sys
mount -t devtmpfs dev /host/dev
mkdir /host/dev/shm
mount -t tmpfs tmp /host/dev/shm
ln -s /proc/self/fd /host/dev/fd
export PATH=/usr/sbin:/usr/bin:/sbin:/bin TMPDIR=/dev/shm HOME=${HOME@Q} XDG_CACHE_HOME='${XDG_CACHE_HOME:-$HOME/.cache}'
chroot /host /usr/bin/env --chdir=${PWD@Q} ${*@Q}
poweroff -f
INIT
chmod +x "$work/root/init"
(cd "$work/root" && find . | busybox cpio -o -H newc) >"$work/initrd" 2>/dev/null

qemu-system-x86_64 -accel tcg -cpu max -m 2048 -nic none -display none -serial stdio -no-reboot \
  -kernel "$kernel"/boot/vmlinuz-* -initrd "$work/initrd" -append 'console=ttyS0 quiet panic=-1 mitigations=off' \
  -virtfs local,path=/,mount_tag=host,security_model=none,readonly=on,multidevs=remap </dev/null &
trap 'kill $!' TERM
wait $!
