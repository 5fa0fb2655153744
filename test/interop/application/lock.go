package main

import (
	"context"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

const (
	leaseSeconds = 10
	holdTime     = 10 * time.Millisecond
)

// Lock counts its holders within this process, where the store can't deceive it.
type Lock struct {
	name     string
	holders  atomic.Int32
	overlaps atomic.Int32
}

// Contender takes and releases the lock with a lease of its own, which the client keeps alive.
type Contender struct {
	lock    *Lock
	session *concurrency.Session
}

func (l *Lock) join(client *clientv3.Client) *Contender {
	return &Contender{lock: l, session: must(concurrency.NewSession(client, concurrency.WithTTL(leaseSeconds)))}
}

func (c *Contender) contend(running context.Context, report *Report) {
	for running.Err() == nil {
		mutex := concurrency.NewMutex(c.session, c.lock.name)
		if report.write("lock", mutex.Lock) {
			c.hold()
			report.write("unlock", mutex.Unlock)
		}
		time.Sleep(10 * *pause)
	}
}

func (c *Contender) hold() {
	if c.lock.holders.Add(1) > 1 {
		c.lock.overlaps.Add(1)
	}
	time.Sleep(holdTime)
	c.lock.holders.Add(-1)
}

// audit counts the lease as expired if the store or the client thinks so.
func (c *Contender) audit(report *Report) {
	report.LockOverlaps = int(c.lock.overlaps.Load())
	isExpired := false
	mustSucceed(func(ctx context.Context) error {
		response, err := c.session.Client().TimeToLive(ctx, c.session.Lease())
		isExpired = err == nil && response.TTL < 0
		return err
	})
	select {
	case <-c.session.Done():
		isExpired = true
	default:
	}
	if isExpired {
		report.ExpiredLeases++
	}
}
