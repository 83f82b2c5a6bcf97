// Package promtest runs Debian's Prometheus and promtool from the download cache, without
// installing them. A test is skipped if the machine cannot download Debian packages.
package promtest
