package schema

// createIndex rewrites a CREATE INDEX statement for the TiDB parser, and saves the index
// definition in r.keys.
func (r *rewriter) createIndex(tokens []token) error {
	tokens = r.withoutReplace(tokens)[1:]
	tokens = skipAny(tokens, "ONLINE", "OFFLINE")
	on := indexKeywords(tokens, "ON")
	if on < 0 {
		return errSyntax
	}
	table := tokens[on+1:]
	n := nameLen(table)
	if n == 0 {
		return errSyntax
	}
	r.writeRaw("CREATE INDEX i ON")
	r.writeName(table)
	r.writeRaw("(i)") // a dummy column list; readKey parses the real one
	// With "ON table" removed, the rest has the syntax of an index in CREATE TABLE, so readKey
	// can parse it.
	return r.readKey(append(tokens[:on:on], afterWait(table[n:])...))
}

// dropIndex rewrites DROP INDEX [IF EXISTS] name ON table, and discards any options after it.
func (r *rewriter) dropIndex(tokens []token) error {
	on := indexKeywords(tokens, "ON")
	if on < 2 || nameLen(tokens[on+1:]) == 0 {
		return errSyntax
	}
	r.writeTokens(tokens[:on-1]...)
	r.writeName(tokens[on-1 : on])
	r.writeRaw("ON")
	r.writeName(tokens[on+1:])
	return nil
}
