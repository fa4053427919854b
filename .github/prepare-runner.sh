#!/usr/bin/env bash
# Prepares one of GitHub's Ubuntu runners for .ci/run. It changes the whole machine, so it runs nowhere else.
set -euo pipefail
[ "${RUNNER_ENVIRONMENT:-}" = github-hosted ] || { echo "prepare-runner: this is not one of GitHub's runners" >&2 && exit 2; }

# The build of Kubernetes and the images need the space.
sudo rm -rf /usr/local/lib/android /usr/share/dotnet
# Ubuntu 24.04 gives a user namespace no capabilities, and scripts/loopback-only.sh needs them without root.
sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
# kube-proxy must see the packets between pods on one bridge.
sudo modprobe br_netfilter
# Tests run files of the checkout as other users, and read its history as root.
chmod o+x "$HOME"
sudo git config --system --add safe.directory "$GITHUB_WORKSPACE"
# Ubuntu's AppArmor profile confines swtpm to the folders of libvirt. With this link, its package does not load the profile.
sudo mkdir -p /etc/apparmor.d/disable
sudo ln -sf /etc/apparmor.d/usr.bin.swtpm /etc/apparmor.d/disable/
