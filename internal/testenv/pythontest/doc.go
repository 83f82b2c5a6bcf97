// Package pythontest gives tests a Python with the clients that people read
// records with, so that a deserializer that is not ours judges what cdcd writes.
//
// requirements.txt pins them, with what checks our own scripts: ruff and mypy. They
// are in a virtual environment in the cache of package fetch, and come from where the
// machine's own pip gets packages. [Interpreter] makes it, once for all processes.
//
// Scripts lie in the testdata folder of the package that runs them. They have type
// annotations and are held to pyproject.toml. The same environment tests and checks the
// library in clients/python.
package pythontest
