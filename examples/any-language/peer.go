// Usage: peer NAME ADDRESS
//
// Each copy registers its address below /app/peers, prints the list of peers when it changes, and
// is a candidate in an election. The leader writes /app/heartbeat every second.
// docs/guides/any-language.md explains the rules.
package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/url"
	"os"
	"os/signal"
	"regexp"
	"strings"
	"sync/atomic"
	"syscall"
	"time"
)

const election = "/app/leader"

var (
	nodes     []string
	preferred atomic.Int32 // The index of the node that responded last.
	transport = &http.Transport{TLSHandshakeTimeout: 2 * time.Second}
)

type headers map[string]string

// A response has the members of all JSON bodies that this program reads.
type response struct {
	ID, Token string
	TimeoutMs int
	Position  int // Missing, so 0, if the entry leads.
	Children  []struct{ Name, Text string }

	status int
	etag   string
	sent   time.Time
}

func main() {
	log.SetFlags(log.LstdFlags | log.Lmicroseconds)
	if len(os.Args) != 3 {
		log.Fatal("usage: peer NAME ADDRESS")
	}
	configure(os.Getenv("AVIARY_ENDPOINTS"), os.Getenv("AVIARY_CACERT"))
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	go followPeers(ctx)
	for ctx.Err() == nil {
		session := request(ctx, "POST", "/sessions", `{"timeout":"20s"}`, nil)
		if session.status == 0 {
			return
		} else if session.status != 201 {
			log.Fatal("check the endpoints: opening a session got the status ", session.status)
		}
		own := headers{"Aviary-Session": session.Token}
		participate(ctx, session, own, os.Args[1], os.Args[2])
		// The work has stopped, so the next candidate may take over.
		if request(ctx, "DELETE", "/sessions/"+session.ID, "", own).status == 0 {
			last, cancel := context.WithTimeout(context.Background(), 5*time.Second)
			request(last, "DELETE", "/sessions/"+session.ID, "", own)
			cancel()
		}
	}
}

// participate registers, waits for its turn and leads, for as long as the session is safe.
func participate(ctx context.Context, session response, own headers, name, address string) {
	ctx, stepDown := context.WithCancel(ctx)
	defer stepDown()
	timeout := time.Duration(session.TimeoutMs) * time.Millisecond
	lease := timeout * 2 / 3 // The last third is for stopping the work.
	deadline := time.AfterFunc(time.Until(session.sent.Add(lease)), stepDown)
	defer deadline.Stop()
	go func() {
		defer stepDown()
		for sleep(ctx, timeout/6) {
			renewal := request(ctx, "POST", "/sessions/"+session.ID+"/keepalive", "", own)
			if renewal.status != 200 {
				return
			}
			deadline.Reset(time.Until(renewal.sent.Add(lease)))
		}
	}()

	registration := "/znodes/app/peers/" + url.PathEscape(name) + "?mode=ephemeral&parents"
	if request(ctx, "PUT", registration, address, own).status/100 != 2 {
		return
	}
	if entry := campaign(ctx, own, address); entry.status == 201 && ctx.Err() == nil {
		go func() {
			defer stepDown() // An administrator can delete the entry.
			check := entryPath(entry)
			for sleep(ctx, 2*time.Second) && request(ctx, "GET", check, "", nil).status == 200 {
			}
		}()
		log.Print("leading")
		lead(ctx, name, election+";"+entry.Token)
		log.Print("stepped down")
	}
}

// campaign waits for this copy's turn. The response has the status 201 if the turn has come.
func campaign(ctx context.Context, own headers, address string) response {
	candidacy, _ := json.Marshal(map[string]string{"value": address}) // Strings cannot fail.
	for {
		entry := request(ctx, "POST", "/elections"+election, string(candidacy), own)
		if entry.status != 202 {
			return entry
		}
		// Each POST is a write, so wait with GET. Then confirm the turn with a POST, because
		// request may have lost the response to an earlier one.
		for request(ctx, "GET", entryPath(entry)+"?wait=5s", "", nil).Position > 0 {
		}
	}
}

func entryPath(entry response) string {
	return "/elections" + election + "/" + entry.Token
}

// lead does the leader's work. It must return as soon as ctx ends.
func lead(ctx context.Context, name, fence string) {
	for sleep(ctx, time.Second) {
		key := make([]byte, 16)
		if _, err := rand.Read(key); err != nil {
			log.Fatal(err)
		}
		value := name + " at " + time.Now().Format(time.RFC3339Nano)
		once := headers{"Aviary-Fence": fence, "Idempotency-Key": fmt.Sprintf("%x", key)}
		limited, cancel := context.WithTimeout(ctx, 5*time.Minute) // Nodes forget old keys.
		written := request(limited, "PUT", "/znodes/app/heartbeat", value, once)
		cancel()
		if written.status/100 != 2 {
			return
		}
		log.Print("stored ", value)
	}
}

func followPeers(ctx context.Context) {
	const path = "/children/app/peers?include=data&limit=10000&wait=5s"
	for tag := ""; ctx.Err() == nil; {
		peers := request(ctx, "GET", path, "", headers{"If-None-Match": tag})
		if peers.status != 0 && peers.etag != tag {
			tag = peers.etag
			log.Print("peers: ", peers.Children)
		}
	}
}

// request tries one node after another. If ctx ends first, the response's status is 0.
func request(ctx context.Context, method, path, body string, header headers) response {
	refusals := 0
	for index := int(preferred.Load()); ; index = (index + 1) % len(nodes) {
		result, err := attempt(ctx, method, nodes[index]+path, body, header)
		switch status := result.status; {
		case err == nil:
			preferred.Store(int32(index))
			return result
		case ctx.Err() != nil:
			return response{}
		case status == 400, status == 401, status == 403, strings.Contains(err.Error(), "x509:"):
			if refusals++; refusals == len(nodes) {
				log.Fatal("giving up: check the token and the CA certificate. ", err)
			}
		}
		log.Print(nodes[index], " failed: ", err)
		sleep(ctx, 300*time.Millisecond)
	}
}

// attempt sends one request to one node. The statuses 404, 410 and 412 are results, not errors.
func attempt(ctx context.Context, method, target, body string, header headers) (response, error) {
	limit := 2 * time.Second
	if strings.Contains(target, "wait=5s") {
		limit += 5 * time.Second
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	outgoing, err := http.NewRequestWithContext(ctx, method, target, strings.NewReader(body))
	if err != nil {
		log.Fatal(err)
	}
	for name, value := range header {
		if value != "" {
			outgoing.Header.Set(name, value)
		}
	}
	token := os.Getenv("AVIARY_TOKEN")
	if strings.HasPrefix(token, "@") {
		token = strings.TrimSpace(string(readFile(token[1:])))
	}
	if token != "" {
		outgoing.Header.Set("Authorization", "Bearer "+token)
	}
	result := response{sent: time.Now()}
	incoming, err := transport.RoundTrip(outgoing)
	if err != nil {
		return result, err
	}
	defer incoming.Body.Close()
	if incoming.Header.Get("Aviary-Node") == "" {
		return result, fmt.Errorf("%s, but not from a node", incoming.Status)
	}
	result.status = incoming.StatusCode
	result.etag = incoming.Header.Get("ETag")
	data, err := io.ReadAll(incoming.Body)
	switch status := result.status; {
	case err != nil, status == 204, status == 304, status == 404, status == 410, status == 412:
		return result, err
	case status/100 == 2:
		err = json.Unmarshal(data, &result)
		return result, err
	}
	return result, fmt.Errorf("%s", data)
}

// configure reads the nodes as the command aviary does: host, host:port or a URL.
func configure(endpoints, ca string) {
	if endpoints == "" {
		endpoints = "127.0.0.1"
	}
	hasPort := regexp.MustCompile(`://|:\d+$`)
	isLoopback := regexp.MustCompile(`^(127\.[\d.]+|localhost|\[::1\]):`)
	for _, node := range strings.Split(endpoints, ",") {
		node = strings.TrimSuffix(strings.Trim(node, " /"), "/v1")
		if !hasPort.MatchString(node) {
			node += ":7181"
		}
		if ca == "" && isLoopback.MatchString(node) {
			node = "http://" + node
		} else if !strings.Contains(node, "://") {
			node = "https://" + node
		}
		nodes = append(nodes, node+"/v1")
	}
	if ca != "" {
		transport.TLSClientConfig = &tls.Config{RootCAs: x509.NewCertPool()}
		if !transport.TLSClientConfig.RootCAs.AppendCertsFromPEM(readFile(ca)) {
			log.Fatal(ca, " contains no CA certificate")
		}
	}
}

func readFile(name string) []byte {
	data, err := os.ReadFile(name)
	if err != nil {
		log.Fatal(err)
	}
	return bytes.TrimPrefix(data, []byte("\uFEFF")) // Some editors write a byte order mark.
}

// sleep returns false if ctx has ended.
func sleep(ctx context.Context, duration time.Duration) bool {
	select {
	case <-ctx.Done():
	case <-time.After(duration):
	}
	return ctx.Err() == nil
}
