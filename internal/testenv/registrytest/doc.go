// Package registrytest starts a schema registry for tests: Apicurio, which speaks its own
// API and that of Confluent.
//
// It comes from Maven, is downloaded once into the cache of package fetch and run by Java.
// Where it cannot be had the test is skipped and says why. A registry has a free port and a
// data folder of its own, from which it goes on after Kill, and dies with the process that
// started it.
package registrytest
