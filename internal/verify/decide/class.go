package decide

// Class is the kind of a key that is not equal.
type Class uint8

// The classes.
const (
	Extra     Class = iota // a live record without a row
	Truncated              // an extra key whose record precedes a TRUNCATE
	Released               // a retained key that the operator has asked to delete

	Revealing // a delete that may contain a hidden value, and is therefore repeated

	Missing // a row without a live record
	Expired // a row without any record, which retention may explain
	Omitted // likewise, for the configuration or an operator's choice

	Different    // the last record differs from the row
	Cascaded     // it differs only in columns that a foreign key can change
	Outdated     // it precedes DDL that explains the difference
	Incomparable // it has an earlier format, or a value that cannot be compared
	Partial      // it has a placeholder, from a server that is configured for partial row images

	Unsettled      // the key kept changing, or its row cannot be encoded
	Retained       // a key that the configuration keeps without a row, or with older values
	Unattributed   // a key whose delete, if there was one, cannot be recognized
	Duplicate      // a key that is live in several partitions or encodings
	FormerKey      // a live record whose key has other fields than the current keys
	Keyless        // a record whose key is null or cannot be decoded
	Stranded       // a row whose next change would not replace its record
	StrandedDelete // a delete with a hidden value, whose row is live in another partition or encoding

	classes
)

// Set is a set of classes.
type Set uint32

// The groups of classes.
const (
	Deletes    = Set(1<<Extra | 1<<Truncated | 1<<Released)
	Adds       = Set(1<<Missing) | Absent
	Overwrites = Set(1<<Different | 1<<Cascaded | 1<<Outdated | 1<<Incomparable | 1<<Partial)
	Absent     = Set(1<<Expired | 1<<Omitted)
	Writable   = Deletes | Adds | Overwrites | 1<<Revealing
	// Differences prove that the topic differs from its table.
	Differences = Set(1<<Extra | 1<<Truncated | 1<<Revealing | 1<<Missing | 1<<Different | 1<<Cascaded | 1<<Duplicate | 1<<FormerKey)
)

// SetOf returns the set of some classes.
func SetOf(list ...Class) (s Set) {
	for _, c := range list {
		s |= 1 << c
	}
	return s
}

// Has reports whether c is in the set.
func (s Set) Has(c Class) bool { return s&(1<<c) != 0 }

// Counts holds a number of keys for each class.
type Counts [classes]int64

// Sum returns the number of keys in a set of classes.
func (c *Counts) Sum(s Set) (n int64) {
	for class, keys := range c {
		if s.Has(Class(class)) {
			n += keys
		}
	}
	return n
}
