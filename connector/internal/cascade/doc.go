// Package cascade marks the captured tables that foreign keys change without row events.
//
// The schema history contains no foreign keys. A [Watch] reads them from the server in the background,
// and then follows the DDL. It remembers the changes that the stream passes meanwhile, and checks them
// when the keys arrive. Notes in the recorder let the next session detect what this one cannot.
package cascade
