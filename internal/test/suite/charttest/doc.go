// Package charttest tests the Helm chart in deploy/helm/cdcd.
//
// By default it checks the rendered manifests. With CDCD_TEST_ALL it also installs the chart on a
// real API server, and runs the rendered pods as processes, which needs root on Linux.
package charttest
