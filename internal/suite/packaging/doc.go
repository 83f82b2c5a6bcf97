// Package packaging tests what make install and make package produce, outside the checkout.
//
// With CDCD_TEST_ALL, root and debootstrap, it installs each package in a chroot of a minimal
// Debian 12 and runs the README's commands there. A chroot has no systemd as process 1, so
// Debian's daemonless systemctl starts the unit. It ignores the unit's sandbox settings.
package packaging
