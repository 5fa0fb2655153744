// An application on etcd's Go client, as it runs in production: it has all endpoints, gives each call one second, and
// continues after a failure. It counts in one key, watches that key, keeps a lease alive and contends for a lock.
//
// It runs until stdin ends. Meanwhile it prints a line for each acknowledged count, and at the end its report as JSON.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"flag"
	"io"
	"log"
	"os"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

const (
	callTimeout = time.Second
	// For the calls before and after the run, which are not measured.
	setupTimeout = time.Minute
)

var (
	endpoints = flag.String("endpoints", "", "the members' URLs, separated by commas")
	caFile    = flag.String("ca", "", "the cluster's CA")
	certFile  = flag.String("cert", "", "the client's certificate")
	keyFile   = flag.String("key", "", "the client's key")
	prefix    = flag.String("prefix", "", "a prefix that has no keys yet")
	pause     = flag.Duration("pause", 0, "the pause after each count and each single renewal")
	renewers  = flag.Int("renewers", 0, "how many workers renew a lease with KeepAliveOnce")
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func connect() *clientv3.Client {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(must(os.ReadFile(*caFile)))
	pair := must(tls.LoadX509KeyPair(*certFile, *keyFile))
	return must(clientv3.New(clientv3.Config{
		Endpoints: strings.Split(*endpoints, ","),
		TLS:       &tls.Config{RootCAs: roots, Certificates: []tls.Certificate{pair}},
		Logger:    zap.NewNop(),
	}))
}

// within runs a call with a deadline.
func within(timeout time.Duration, call func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return call(ctx)
}

func mustSucceed(call func(context.Context) error) {
	if err := within(setupTimeout, call); err != nil {
		log.Fatal(err)
	}
}

func main() {
	flag.Parse()
	client := connect()
	report := &Report{Failures: map[string]int{}, FailedRenewals: map[string]int{}}
	counter := watchCounter(client, *prefix+"counter")
	lock := &Lock{name: *prefix + "lock"}
	contenders := []*Contender{lock.join(client), lock.join(client)}

	running, stop := context.WithCancel(context.Background())
	var workers sync.WaitGroup
	workers.Go(func() { counter.count(running, report) })
	for _, contender := range contenders {
		workers.Go(func() { contender.contend(running, report) })
	}
	for range *renewers {
		workers.Go(func() { renewSingly(running, client, report) })
	}
	must(io.Copy(io.Discard, os.Stdin))
	stop()
	workers.Wait()

	counter.audit(report)
	for _, contender := range contenders {
		contender.audit(report)
	}
	os.Stdout.Write(append(must(json.Marshal(report)), '\n'))
}
