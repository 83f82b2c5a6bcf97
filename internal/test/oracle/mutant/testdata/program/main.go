package main

type counter struct{ n int }

func (c *counter) add(n int) int { return c.n + n }

func add(a, b int) int { return a + b }

func main() { println(add(1, 1), (&counter{10}).add(1)) }
