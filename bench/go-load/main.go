// A load program on etcd's Go client. It runs one load, and prints its result as JSON. Any failed call ends it with an
// error, so that no figure hides one.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"flag"
	"log"
	"math"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

// How much longer than its duration a load may take.
const patience = 2 * time.Minute

var (
	endpoints = flag.String("endpoints", "", "the members' addresses, separated by commas")
	caFile    = flag.String("ca", "", "the cluster's CA")
	certFile  = flag.String("cert", "", "the client's certificate")
	keyFile   = flag.String("key", "", "the client's key")
	loadName  = flag.String("load", "", "create, update, list or connect; update and list need the objects of create")
	workers   = flag.Int("workers", 1, "how many operations run at a time")
	duration  = flag.Duration("duration", time.Second, "how long to begin new operations")
)

// Result is read as GoLoadResult in ../go-client.ts.
type Result struct {
	Operations int     `json:"operations"`
	Seconds    float64 `json:"seconds"`
	P50Ms      float64 `json:"p50Ms"`
	P99Ms      float64 `json:"p99Ms"`
}

var loads = map[string]func(context.Context) Result{
	"create":  createObjects,
	"update":  updateObjects,
	"list":    listObjects,
	"connect": openConnections,
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// Has no session cache, so that each connection makes a full handshake.
var tlsConfig = sync.OnceValue(func() *tls.Config {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(must(os.ReadFile(*caFile)))
	pair := must(tls.LoadX509KeyPair(*certFile, *keyFile))
	return &tls.Config{RootCAs: roots, Certificates: []tls.Certificate{pair}}
})

func members() []string {
	return strings.Split(*endpoints, ",")
}

func connect(addresses ...string) *clientv3.Client {
	return must(clientv3.New(clientv3.Config{Endpoints: addresses, TLS: tlsConfig(), Logger: zap.NewNop()}))
}

// repeat lets each worker run and time one operation after another, for the duration.
func repeat(operationOf func(worker int) func()) Result {
	latenciesMs := make([][]float64, *workers)
	began := time.Now()
	var running sync.WaitGroup
	for worker := range *workers {
		operation := operationOf(worker)
		running.Go(func() {
			for time.Since(began) < *duration {
				start := time.Now()
				operation()
				latenciesMs[worker] = append(latenciesMs[worker], 1000*time.Since(start).Seconds())
			}
		})
	}
	running.Wait()
	seconds := time.Since(began).Seconds()
	all := slices.Concat(latenciesMs...)
	slices.Sort(all)
	return Result{Operations: len(all), Seconds: seconds, P50Ms: percentile(all, 0.5), P99Ms: percentile(all, 0.99)}
}

// percentile uses the nearest rank, like ../figures.ts.
func percentile(sorted []float64, share float64) float64 {
	return sorted[int(math.Ceil(float64(len(sorted))*share))-1]
}

// openConnections gets one small response on each connection, like a script that calls etcdctl.
func openConnections(ctx context.Context) Result {
	addresses := members()
	return repeat(func(worker int) func() {
		turn := worker
		return func() {
			turn++
			client := connect(addresses[turn%len(addresses)])
			must(client.Get(ctx, "/missing"))
			client.Close()
		}
	})
}

func main() {
	flag.Parse()
	load, isKnown := loads[*loadName]
	if !isKnown {
		log.Fatalf("unknown load %q", *loadName)
	}
	ctx, cancel := context.WithTimeout(context.Background(), *duration+patience)
	defer cancel()
	os.Stdout.Write(append(must(json.Marshal(load(ctx))), '\n'))
}
