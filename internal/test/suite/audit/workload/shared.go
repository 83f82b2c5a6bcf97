package workload

import (
	"math/rand/v2"

	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/suite/audit/oracle"
	"cdcd/internal/test/suite/audit/scenario"
)

func pick[T any](r *rand.Rand, list ...T) T { return list[r.IntN(len(list))] }

// DrawSettings returns the settings of a connector. Consecutive seeds cover the servers and formats in turn.
func DrawSettings(seed uint64) scenario.Settings {
	r := rand.New(rand.NewPCG(seed, 1))
	servers := []mysqltest.Version{ // MariaDB needs less CPU time for DDL
		mysqltest.MySQL97, mysqltest.MariaDB1011, mysqltest.MariaDB118, mysqltest.MySQL80, mysqltest.MariaDB1011, mysqltest.MariaDB118,
	}
	formats := []oracle.Format{oracle.Init, oracle.Schemaless, oracle.Init, oracle.Debezium, oracle.Init}
	return scenario.Settings{
		Server: servers[seed%uint64(len(servers))], Format: formats[seed%uint64(len(formats))],
		TimeZone: pick(r, timeZones...), Metadata: pick(r, "FULL", "MINIMAL"), Partitions: pick(r, 1, 1, 3), Hide: r.IntN(4) == 0,
	}
}

// Round holds the choices of one round that concern all families.
type Round struct {
	Number        int
	Before, After []scenario.Step // around the steps of the families
	// Edits allows the families to edit the connector, which restarts it.
	Edits bool
}

// DrawRound returns a round of the connector with that seed.
func DrawRound(seed uint64, number int) Round {
	r, round := rand.New(rand.NewPCG(seed, 2+uint64(number))), Round{Number: number}
	if number == 0 {
		return round
	}
	switch n := r.IntN(100); {
	case n < 25:
		round.Before = append(round.Before, scenario.Repair.With(scenario.Manually))
	case n < 35:
		round.Before = append(round.Before, scenario.Repair.With(scenario.Interrupted))
	case n < 38:
		round.Before = append(round.Before, scenario.Repair.With(scenario.Unprompted))
	}
	switch r.IntN(10) {
	case 0:
		round.Before = append(round.Before, scenario.Kill.With())
	case 1:
		round.After = append(round.After, scenario.Kill.With())
	}
	round.Edits = r.IntN(3) == 0
	if round.Edits {
		round.Before = append(round.Before, scenario.Set.With(pick(r,
			"cdcd.helper.tables=auto", "cdcd.helper.tables=exclude", "cdcd.repair.max.deletes=0", "cdcd.repair.max.deletes=1000",
			"cdcd.repair.max.writes=0", "cdcd.repair.max.writes=1000", "cdcd.repair.explained.deletes=limit", "cdcd.repair.explained.deletes=allow",
			"incremental.snapshot.chunk.size=3", "cdcd.snapshot.new.tables=true", "cdcd.snapshot.new.tables=false")))
	}
	if number == 1 || round.Edits { // cdcd init sets lookup, and the other connectors begin with scan
		round.Before = append(round.Before, scenario.Set.With("cdcd.repair.cascades="+pick(r, "lookup", "lookup", "lookup", "scan")))
	}
	return round
}
