// Package spill sorts byte strings in bounded memory.
//
// A Sorter buffers entries, and appends each full buffer to its files as sorted, compressed runs. Merge
// reads the runs of several sorters in order. Compact rewrites runs without the entries that later ones
// supersede.
//
// A checkpoint lists a sorter's runs together with the caller's state, and is replaced by a
// rename. It therefore survives a killed process and a full disk. Files are not synced: runs and
// checkpoints are encrypted and authenticated, and Open discards a sorter that a power failure has
// damaged.
package spill
