package docs

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"time"
)

var (
	usageLine = regexp.MustCompile(`Usage:\n  cdcd((?: [a-z][a-z-]*)*)(?: (\[?[A-Z]\S*(?: \[?[A-Z]\S*)*))?`)
	valueFlag = regexp.MustCompile(`(?m)^ +(?:-\w, )?(--[\w-]+) \w`)
)

// invocation is a command line as the binary understands it.
type invocation struct {
	command  []string // such as cluster, drain
	usage    string   // operand syntax: "", NODE, [NODE] or FILE...
	operands int
}

// parseCdcd has the binary parse a command line without running it. --help goes before the
// other flags, so that none of them can take it as its value.
func (c checker) parseCdcd(args []string) (invocation, error) {
	words := slices.IndexFunc(args, func(arg string) bool { return strings.HasPrefix(arg, "-") })
	if words < 0 {
		words = len(args)
	}
	help, err := c.run(c.binary(), slices.Insert(slices.Clone(args), words, "--help")...)
	if err != nil {
		return invocation{}, err
	}
	m := usageLine.FindStringSubmatch(help)
	if m == nil {
		c.Fatalf("no usage line in:\n%s", help)
	}
	in := invocation{command: strings.Fields(m[1]), usage: m[2]}
	takesValue := map[string]bool{}
	for _, flag := range valueFlag.FindAllStringSubmatch(help, -1) {
		takesValue[flag[1]] = true
	}
	for i := len(in.command); i < len(args); i++ {
		if takesValue[args[i]] {
			i++
		} else if !strings.HasPrefix(args[i], "-") {
			in.operands++
		}
	}
	if in.operands > len(strings.Fields(in.usage)) && !strings.Contains(in.usage, "...") {
		return in, fmt.Errorf("%q has an unknown subcommand or an extra argument: see cdcd%s --help", args, m[1])
	}
	return in, nil
}

// cdcdMention checks a command line that may be cut short.
func (c checker) cdcdMention(args []string) error {
	_, err := c.parseCdcd(args)
	if err != nil && strings.Contains(err.Error(), "flag needs an argument") {
		_, err = c.parseCdcd(args[:len(args)-1])
	}
	return err
}

// cdcd checks a complete command line.
func (c checker) cdcd(args []string) error {
	in, err := c.parseCdcd(args)
	if err != nil {
		return err
	}
	if in.operands == 0 && in.usage != "" && in.usage[0] != '[' {
		return fmt.Errorf("%s is missing", in.usage)
	}
	// Completion offers only the required flags if there are any, and otherwise all flags.
	offered, err := c.run(c.binary(), slices.Concat([]string{"__completeNoDesc"}, in.command, []string{"--"})...)
	c.must(err)
	for flag := range strings.FieldsSeq(offered) {
		if !strings.Contains(offered, "--help") && flag[0] == '-' && !slices.Contains(args, flag) {
			return fmt.Errorf("the required flag %s is missing", flag)
		}
	}
	if slices.Equal(in.command, []string{"tail"}) {
		return c.tail(slices.Clone(args))
	}
	return nil
}

// tail runs cdcd tail against a listener of the test. It connects only after it has accepted
// the URL, the format and the transforms.
func (c checker) tail(args []string) error {
	account, ok := strings.CutSuffix(flagValue(args, "--mysql"), "@db.example:3306")
	if !ok || strings.Contains(strings.Join(args, " "), "http") {
		return errors.New("use the server db.example:3306 and no registry, so that the test can run the command on loopback")
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	c.must(err)
	args[slices.Index(args, "--mysql")+1] = account + "@" + listener.Addr().String()
	ctx, cancel := context.WithTimeout(c.Context(), time.Minute)
	defer cancel()
	connected := make(chan bool)
	go func() {
		conn, err := listener.Accept()
		cancel()
		connected <- err == nil && conn.Close() == nil
	}()
	cmd := exec.CommandContext(ctx, c.binary(), args...)
	cmd.Env = []string{"CDCD_PASSWORD=sample"}
	out, err := cmd.CombinedOutput()
	listener.Close()
	if !<-connected {
		return fmt.Errorf("it did not connect: %w\n%s", err, out)
	}
	return nil
}
