package main

import (
	"context"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// renewSingly keeps a lease alive with KeepAliveOnce, which opens a stream for each renewal.
func renewSingly(running context.Context, client *clientv3.Client, report *Report) {
	var lease *clientv3.LeaseGrantResponse
	mustSucceed(func(ctx context.Context) (err error) {
		lease, err = client.Grant(ctx, leaseSeconds)
		return err
	})
	renew := func(ctx context.Context) error {
		_, err := client.KeepAliveOnce(ctx, lease.ID)
		return err
	}
	for running.Err() == nil {
		if err := within(callTimeout, renew); err != nil {
			report.failRenewal(err)
		}
		time.Sleep(*pause)
	}
}
