// Package fetch caches test dependencies that are not in the repository, such as servers and
// their initialised data directories. The first process that needs an item builds it
// atomically.
//
// The cache is $CDCD_CACHE, or else cdcd in the user's cache directory. Nothing is installed,
// and no registry address is hard-coded: downloads use the machine's apt sources and Maven
// settings.
package fetch
