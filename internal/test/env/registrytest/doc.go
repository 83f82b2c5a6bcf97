// Package registrytest starts an Apicurio schema registry for tests. It serves both Apicurio's
// and Confluent's API.
//
// The registry is downloaded once from Maven into the cache of package fetch, and needs Java.
// If it is unavailable, the test is skipped with the reason. Each registry has its own port and
// data directory, keeps its data after Kill, and exits with the process that started it.
package registrytest
