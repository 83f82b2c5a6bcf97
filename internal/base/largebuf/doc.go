// Package largebuf allocates the buffers of large rows.
//
// The garbage collector lets the heap grow to twice its live size, and returns free pages to the
// operating system slowly. With rows of 100 MB, that wastes hundreds of megabytes. This package
// therefore releases unreferenced memory before it allocates a large buffer, and again after the
// buffer's use. Buffers are ordinary slices: the caller only has to drop its references.
package largebuf
