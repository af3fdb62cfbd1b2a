// crema-sandbox stands in for Stripe, Toss Payments and a KakaoTalk gateway. No money moves. README.md describes its API.
//
// Start reading at sandbox.go (the state) and api.go (what happens to every request of a provider's API).
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"net"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"
)

const (
	tick         = 100 * time.Millisecond // interval for saving the state and checking the owner process
	stopDeadline = 5 * time.Second
)

func main() {
	log.SetFlags(0)
	listen := flag.String("listen", "127.0.0.1:8090", "the `address` to listen on")
	seed := flag.Int64("seed", 1, "the seed of the faults")
	stateFile := flag.String("state", "", "a `file` that keeps payments, keys and unsent webhooks across restarts")
	record := flag.Bool("record", false, "keep all requests of the providers' APIs, for GET /sandbox/requests")
	owner := flag.Int("owner", 0, "the `process` that the sandbox serves; without it, the sandbox runs until it is stopped")
	linger := flag.Duration("linger", 10*time.Minute, "how long the sandbox outlives its owner")
	var to endpoints
	flag.Func("stripe-webhook", "a `URL` for Stripe's webhooks; may be repeated", func(url string) error { to.Stripe = append(to.Stripe, url); return nil })
	flag.Func("toss-webhook", "a `URL` for Toss's webhooks; may be repeated", func(url string) error { to.Toss = append(to.Toss, url); return nil })
	flag.Parse()

	s := newSandbox(*seed)
	s.endpoints, s.isRecording, s.owner = to, *record, *owner
	if *stateFile != "" {
		s.stateFile, _ = filepath.Abs(*stateFile)
	}
	listener, err := takeOver(*listen, s.stateFile)
	if err != nil {
		log.Fatal(err)
	}
	if listener == nil {
		fmt.Println("The sandbox already runs at http://" + *listen)
		return
	}
	if err := s.load(); err != nil {
		log.Fatalf("Cannot use %s: %v", s.stateFile, err)
	}
	signal.Ignore(syscall.SIGHUP, syscall.SIGPIPE) // the owner may have been the leader of the terminal's session
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGINT, syscall.SIGTERM)

	// Shutdown closes the listener first. The duplicate holds the address until the state is saved, so a successor reads all of it.
	held, err := listener.(*net.TCPListener).File()
	if err != nil {
		log.Fatal(err)
	}
	defer held.Close()
	server := &http.Server{Handler: s, ReadHeaderTimeout: time.Minute}
	go server.Serve(listener)
	go s.runTasks()
	fmt.Println("The sandbox runs at http://" + listener.Addr().String())

	s.waitForEnd(signals, *linger)
	s.stop()
	deadline, cancel := context.WithTimeout(context.Background(), stopDeadline)
	defer cancel()
	server.Shutdown(deadline)
	s.save()
}

// waitForEnd saves the state from time to time. After Ctrl-C, the sandbox still serves an owner that is shutting down.
func (s *sandbox) waitForEnd(signals <-chan os.Signal, linger time.Duration) {
	ticker := time.NewTicker(tick)
	defer ticker.Stop()
	ownerSeenAt := time.Now()
	for {
		select {
		case <-s.stopping:
			return
		case received := <-signals:
			if received == syscall.SIGTERM || s.owner == 0 {
				return
			}
			linger = 0
		case <-ticker.C:
			s.save()
			if !s.isOrphaned() {
				ownerSeenAt = time.Now()
			} else if time.Since(ownerSeenAt) > linger {
				return
			}
		}
	}
}

func (s *sandbox) isOrphaned() bool {
	return s.owner != 0 && syscall.Kill(s.owner, 0) == syscall.ESRCH
}

// takeOver listens on the address. A sandbox whose owner has died is stopped first. The result is nil, without an error, if a sandbox
// with the same state file serves a living owner there.
func takeOver(address, stateFile string) (net.Listener, error) {
	listener, err := net.Listen("tcp", address)
	if err == nil {
		return listener, nil
	}
	client := http.Client{Timeout: 2 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	var other health
	if response, failed := client.Get("http://" + address + "/sandbox/health"); failed == nil {
		json.NewDecoder(response.Body).Decode(&other)
		response.Body.Close()
	}
	if other.Orphaned {
		client.Post("http://"+address+"/sandbox/stop", "", nil)
		for end := time.Now().Add(2 * stopDeadline); time.Now().Before(end); time.Sleep(10 * time.Millisecond) {
			if listener, err = net.Listen("tcp", address); err == nil {
				return listener, nil
			}
		}
	} else if stateFile != "" && other.StateFile == stateFile {
		return nil, nil
	}
	return nil, fmt.Errorf("The sandbox cannot start: %w", err)
}
