// Package pagetest tests the status page in headless Chromium, against three cdcd processes, a
// MySQL server with a replica, and the embedded broker.
//
// CDCD_SCREENSHOTS names a directory that receives an image of each view, at two widths and in
// both themes. CDCD_SCREENSHOTS_DELAY is the number of seconds to wait first, to fill the charts.
//
// make page-load measures the CPU time that open pages cost a node.
package pagetest
