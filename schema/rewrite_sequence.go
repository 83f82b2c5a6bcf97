package schema

// createSequence rewrites MariaDB's CREATE SEQUENCE for the TiDB parser. It drops the options,
// because only the sequence's name is tracked.
func (r *rewriter) createSequence(tokens []token) error {
	tokens = r.withoutReplace(tokens)
	i := 2 // skip CREATE SEQUENCE
	if startsWith(tokens[min(i, len(tokens)):], "IF", "NOT", "EXISTS") {
		i += 3
	}
	n := nameLen(tokens[min(i, len(tokens)):])
	if n == 0 {
		return errSyntax
	}
	r.writeTokens(tokens[:i+n]...)
	return nil
}

// sequenceOption parses MariaDB's SEQUENCE table option. SEQUENCE=1 turns a table into a
// sequence, SEQUENCE=0 does the reverse, and SEQUENCE=DEFAULT does nothing.
func (r *rewriter) sequenceOption(tokens []token) int {
	n := 1
	if len(tokens) > 1 && tokens[1].is("=") {
		n = 2
	}
	if n == len(tokens) || tokens[n].kind != tokenNumber && !tokens[n].is("DEFAULT") {
		return 0
	}
	if tokens[n].kind == tokenNumber {
		r.notSequence = isPrefixedNumber("0"+tokens[n].text, "0", "0")
		r.sequence = !r.notSequence
	}
	return n + 1
}
