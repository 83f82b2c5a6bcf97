// Package status defines the response of GET /status for both the server and the command line.
package status
