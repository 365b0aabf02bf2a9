package freno

import (
	"context"
	"net"
	"net/http"
	"os"
)

// The mock plays each server.
func init() {
	client.Transport.(*http.Transport).DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) {
		var dialer net.Dialer
		return dialer.DialContext(ctx, "tcp", "127.0.0.1:"+os.Getenv("MOCK"))
	}
}
