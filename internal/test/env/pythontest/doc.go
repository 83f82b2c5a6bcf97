// Package pythontest provides a Python environment with common Kafka clients, so that tests can
// check cdcd's records with independent deserializers.
//
// requirements.txt pins the clients, and ruff and mypy for checking the scripts. pip installs
// them from the machine's configured index into a virtual environment in the cache of package
// fetch. [Interpreter] creates the environment once for all processes.
//
// Scripts are in the testdata directory of the package that runs them. They have type
// annotations and must pass the checks in pyproject.toml. The same environment tests and checks
// the library in clients/python.
package pythontest
