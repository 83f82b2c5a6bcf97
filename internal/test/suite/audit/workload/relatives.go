package workload

import (
	"fmt"
	"strings"

	"cdcd/internal/test/suite/audit/scenario"
)

// relativesPeriod selects the families that have relativeTables, and no DDL.
const relativesPeriod = 5

// relativeTables has a key to a unique column with a collation, and an uncaptured table between two captured ones.
// %[1]s is that table, and %[2]s the action of the keys that may set NULL.
const relativeTables = `CREATE DATABASE ` + scenario.Database + `_private
CREATE TABLE owners (id INT PRIMARY KEY, code VARCHAR(9) COLLATE utf8mb4_general_ci UNIQUE)
CREATE TABLE posts (id INT PRIMARY KEY, author VARCHAR(9) COLLATE utf8mb4_general_ci, FOREIGN KEY (author) REFERENCES owners (code) ON DELETE %[2]s ON UPDATE CASCADE)
CREATE TABLE notes (owner INT, id INT, PRIMARY KEY (owner, id), FOREIGN KEY (owner) REFERENCES owners (id) ON DELETE CASCADE ON UPDATE CASCADE)
CREATE TABLE %[1]s (id INT PRIMARY KEY, owner INT, FOREIGN KEY (owner) REFERENCES ` + scenario.Database + `.owners (id) ON DELETE CASCADE ON UPDATE CASCADE)
CREATE TABLE items (id INT PRIMARY KEY, cart INT, FOREIGN KEY (cart) REFERENCES %[1]s (id) ON DELETE %[2]s ON UPDATE %[2]s)`

const uncapturedTable = scenario.Database + "_private.carts"

// relativeChanges lists the writes that directly precede a cascade of the owner $a. $b is another owner, $new an
// unused id, and $carts the uncaptured table. Each owner has a post, a note, a cart and an item with its id.
var relativeChanges = []struct{ name, image, statements string }{
	{"no write", "FULL", ""},
	{"inserted children", "FULL", "INSERT posts VALUES ($new, 'e$a'); INSERT notes VALUES ($a, $new); INSERT items VALUES ($new, $a)"},
	{"moved children", "FULL", "UPDATE posts SET author = 'e$a' WHERE id = $b; UPDATE notes SET owner = $a WHERE owner = $b; UPDATE items SET cart = $b WHERE id = $a"},
	{"earlier cascade", "FULL", "UPDATE owners SET id = $new, code = 'e$new' WHERE id = $a; UPDATE owners SET id = $a, code = 'e$a' WHERE id = $b"},
	{"uncaptured insert", "FULL", "INSERT $carts VALUES ($new, $a); UPDATE items SET cart = $new WHERE id = $b"},
	{"uncaptured move", "FULL", "UPDATE $carts SET owner = $a WHERE id = $b"},
	{"uncaptured cascade", "FULL", "UPDATE $carts SET id = $new, owner = $a WHERE id = $b"},
	{"partial image", "MINIMAL", ""},
	{"collation in the stream", "FULL", "INSERT posts VALUES ($new, 'É$a')"},
	{"collation in the view", "FULL", ""},
}

// playRelatives runs a cascade that a view can serve, and adds the owners for the next round.
func (g *Generator) playRelatives() {
	s := g.defaultSession()
	if g.round.Number == 0 {
		g.family.Run(s.run(strings.Split(fmt.Sprintf(relativeTables, uncapturedTable, g.of("CASCADE", "CASCADE", "SET NULL")), "\n")...)...)
	}
	expand := func(round int, statements string) []string {
		id := func(n int) string { return fmt.Sprint(10*round + n) }
		replacer := strings.NewReplacer("$a", id(1), "$b", id(2), "$new", id(3), "$last", id(4), "$carts", uncapturedTable)
		return strings.Split(strings.TrimPrefix(replacer.Replace(statements), "; "), "; ")
	}
	if g.round.Number > 0 {
		change := relativeChanges[g.nextChange]
		g.count("writes before a cascade", change.name)
		cascade := g.of("DELETE FROM owners WHERE id = $a", "DELETE FROM owners WHERE id IN ($a, $new)", "UPDATE owners SET id = $last, code = 'e$last' WHERE id = $a")
		s.image = change.image
		g.family.Run(scenario.Pause.With())
		g.family.Run(s.run(expand(g.round.Number, change.statements+"; "+cascade)...)...)
	}
	g.nextChange = g.Rand.IntN(len(relativeChanges))
	author := "e$a"
	if relativeChanges[g.nextChange].name == "collation in the view" {
		author = "É$a"
	}
	g.family.Run(g.defaultSession().run(expand(g.round.Number+1, "INSERT owners VALUES ($a, 'e$a'), ($b, 'e$b'); INSERT posts VALUES ($a, '"+author+"'), ($b, 'e$b'); "+
		"INSERT notes VALUES ($a, $a), ($b, $b); INSERT $carts VALUES ($a, $a), ($b, $b); INSERT items VALUES ($a, $a), ($b, $b)")...)...)
}
