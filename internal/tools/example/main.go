// Command example runs examples/shop from the repository's root. Without arguments, it starts the
// servers and services and waits for an interrupt. With a scenario's name, it asks that running
// process to run the scenario, and prints the output.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"
)

// controlSocket is relative, so each checkout has its own and the path is short enough for a socket.
const controlSocket = "bin/example.sock"

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "example:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	if len(args) > 1 {
		return errors.New("usage: example [SCENARIO]")
	}
	if len(args) == 1 {
		return requestScenario(context.Background(), controlSocket, args[0], os.Stdout)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	s := &shop{source: "examples/shop"}
	err := launch(ctx, s)
	if ctx.Err() != nil {
		err = nil
	}
	return errors.Join(err, s.close())
}

func launch(ctx context.Context, s *shop) error {
	listener, err := listen(ctx, controlSocket)
	if err != nil {
		return err
	}
	defer listener.Close()
	if err := s.start(ctx, func(format string, args ...any) { fmt.Printf("# "+format+"\n", args...) }); err != nil {
		return err
	}
	fmt.Printf("\nStatus page:   http://%s/ui\nLogs:          tail -f %s/*.log\n", s.cdcdAddr, s.dir)
	fmt.Printf("Buy a teapot:  curl -X POST -H 'X-Request-Id: hello' 'http://%s/products/2/payments?quantity=1'\n", s.paymentAddr)
	fmt.Print("\nRun these in a second terminal. Ctrl-C here stops everything.\n\n")
	for _, sc := range scenarios() {
		fmt.Printf("  make example-%-11s # %s\n", sc.name, sc.claim)
	}
	return serveScenarios(ctx, listener, s)
}
