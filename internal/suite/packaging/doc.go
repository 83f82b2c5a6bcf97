// Package packaging tests the output of "make install" and "make package" outside the source
// tree.
//
// The full tests need CDCD_TEST_ALL, root privileges and debootstrap. They install each package
// in a minimal Debian 12 chroot and run the README's commands there. systemd does not run in a
// chroot, so Debian's daemonless systemctl starts the unit. That tool ignores the unit's
// sandbox settings.
package packaging
