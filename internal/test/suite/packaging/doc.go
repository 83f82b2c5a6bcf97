// Package packaging tests the output of "make install", "make package" and "make release"
// outside the source tree.
//
// The full tests need CDCD_TEST_ALL, root privileges and debootstrap. They install each package
// in a minimal Debian 12 chroot and run the manual's commands there. systemd does not run in a
// chroot, so Debian's daemonless systemctl starts the unit. That tool ignores the unit's
// sandbox settings.
//
// With CDCD_TEST_ALL, TestRelease builds the last commit twice and compares the files. PLATFORMS
// selects the platforms, as for make. It runs the arm64 binary if qemu-user-static is installed.
package packaging
