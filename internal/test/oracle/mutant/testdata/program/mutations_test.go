package main

import "cdcd/internal/test/oracle/mutant"

var _ = mutant.Replace(mutant.Zombie, add, func(a, b int) int { return -add(a, b) })

var _ = mutant.Replace(mutant.Stubborn, (*counter).add, func(c *counter, n int) int { return c.add(100 * n) })
