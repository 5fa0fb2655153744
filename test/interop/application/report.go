package main

import (
	"context"
	"sync"
)

// Report is what the application has noticed. ApplicationReport in ../application.ts describes the fields.
type Report struct {
	mutex          sync.Mutex
	Writes         int            `json:"writes"`
	Failures       map[string]int `json:"failures"`
	FailedRenewals map[string]int `json:"failedRenewals"`
	Backwards      int            `json:"backwards"`
	AppliedTwice   int            `json:"appliedTwice"`
	LostEvents     int            `json:"lostEvents"`
	RepeatedEvents int            `json:"repeatedEvents"`
	ExpiredLeases  int            `json:"expiredLeases"`
	LockOverlaps   int            `json:"lockOverlaps"`
}

// write runs a call that changes the store, counts it, and returns whether it succeeded.
func (r *Report) write(name string, call func(context.Context) error) bool {
	err := within(callTimeout, call)
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.Writes++
	if err != nil {
		r.Failures[name+": "+err.Error()]++
	}
	return err == nil
}

func (r *Report) failRenewal(err error) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.FailedRenewals[err.Error()]++
}
