package main

import (
	"context"
	"fmt"
	"net"
	"os"
	"time"

	bundlev1 "github.com/spiffe/spire-api-sdk/proto/spire/api/server/bundle/v1"
	entryv1 "github.com/spiffe/spire-api-sdk/proto/spire/api/server/entry/v1"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"

	"sigil/bench/sdsload/internal/measure"
)

// comeBack has all agents do at once what they do after a restart. Each dials
// from a loopback address of its own, because servers limit by address.
func (c config) comeBack(ctx context.Context, agents []*agent) error {
	// A long queue on busy cores is to be measured, not given up on.
	patient := grpc.WithConnectParams(grpc.ConnectParams{Backoff: backoff.DefaultConfig, MinConnectTimeout: 2 * time.Minute})
	conns := make([]*grpc.ClientConn, len(agents))
	for i, a := range agents {
		dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 1, byte(i>>8), byte(i))}}
		conn, err := a.dial(patient, grpc.WithContextDialer(func(ctx context.Context, address string) (net.Conn, error) {
			return dialer.DialContext(ctx, "tcp", address)
		}))
		if err != nil {
			return err
		}
		defer conn.Close()
		conns[i] = conn
	}
	res := measure.Run(ctx, len(conns), len(conns), func(ctx context.Context, i int) (time.Duration, error) {
		start := time.Now()
		ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
		defer cancel()
		err := c.fetchAll(ctx, conns[i])
		return time.Since(start), err
	})
	none, err := measure.ReadUsage(0)
	if err != nil {
		return err
	}
	return measure.PrintLine(os.Stdout, report{Label: c.label, Mode: c.mode, Total: len(conns), Report: res.Report(none, none)})
}

// fetchAll gets the entries, the bundle, and an X509-SVID for each entry.
func (c config) fetchAll(ctx context.Context, conn *grpc.ClientConn) error {
	resp, err := entryv1.NewEntryClient(conn).GetAuthorizedEntries(ctx, &entryv1.GetAuthorizedEntriesRequest{OutputMask: agentMask()})
	if err != nil {
		return err
	}
	// One entry is the agent's alias.
	if c.batch = len(resp.Entries); c.batch < 2 {
		return fmt.Errorf("an agent got no entry of a workload")
	}
	if _, err := bundlev1.NewBundleClient(conn).GetBundle(ctx, &bundlev1.GetBundleRequest{}); err != nil {
		return err
	}
	sign, err := c.sign(resp.Entries)
	if err != nil {
		return err
	}
	return sign(ctx, conn, 0)
}
