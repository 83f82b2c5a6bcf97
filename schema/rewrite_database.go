package schema

// rewriteDatabase rewrites CREATE or ALTER DATABASE. It keeps only the character set and
// collation, because no other option affects tables.
func (r *rewriter) rewriteDatabase(tokens []token) error {
	tokens = r.withoutReplace(tokens)
	if len(tokens) < 2 {
		return errSyntax
	}
	r.writeTokens(tokens[0])
	r.writeRaw("DATABASE")
	rest := tokens[2:]
	if name := afterExists(rest); len(name) > 0 && (tokens[0].is("CREATE") || isDatabaseName(name)) {
		r.writeTokens(rest[:len(rest)-len(name)]...)
		r.writeName(name[:1])
		rest = name[1:]
		r.upgrade = startsWith(rest, "UPGRADE", "DATA", "DIRECTORY", "NAME")
	}
	for len(rest) > 0 {
		rest = rest[max(r.charset.read(rest), 1):]
	}
	// The parser requires at least one option, so write a dummy one. The real character set is
	// in r.charset.
	r.writeRaw("CHARACTER SET utf8mb4")
	return nil
}

// isDatabaseName reports whether tokens start with a database name, not an option. ALTER
// DATABASE may omit the name, but then cannot continue with CHARSET.
func isDatabaseName(tokens []token) bool {
	if len(tokens) == 0 || !tokens[0].isName() || tokens[0].isAny("DEFAULT", "READ") {
		return false
	}
	var c charsetClause
	return (c.read(tokens) == 0 || tokens[0].is("CHARSET")) && (len(tokens) == 1 || (!tokens[1].is("=") && tokens[1].kind != tokenString))
}
