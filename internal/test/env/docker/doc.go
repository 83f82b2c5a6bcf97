// Package docker runs the servers of mysqltest and kafkatest in containers, through dockertest.
//
// It uses the engine at DOCKER_HOST or the default socket, unless CDCD_TEST_DOCKER is 0. It pulls
// a missing image only if that variable is "pull", as in make demo and make example.
//
// On a native engine, a container shares the machine's network, files and process IDs, so it
// behaves like a local process. On other engines, such as Docker Desktop or a rootless one, it
// only publishes a port. Either way, it is reachable only on the loopback address.
//
// The containers of a process that was killed keep running until the next call of [FindImage].
package docker
