// A program that terminates SPIFFE mTLS itself, with go-spiffe. It reads svid.pem, svid.key and bundle.pem in its folder.
//
//	spiffepeer https|grpc ADDRESS SERVER_ID   makes one call, and prints the answer
//	spiffepeer serve CLIENT_ID                serves HTTPS on port 8443, and gRPC health on port 9443
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"

	"github.com/spiffe/go-spiffe/v2/bundle/x509bundle"
	"github.com/spiffe/go-spiffe/v2/spiffegrpc/grpccredentials"
	"github.com/spiffe/go-spiffe/v2/spiffeid"
	"github.com/spiffe/go-spiffe/v2/spiffetls/tlsconfig"
	"github.com/spiffe/go-spiffe/v2/svid/x509svid"
	"google.golang.org/grpc"
	"google.golang.org/grpc/health"
	"google.golang.org/grpc/health/grpc_health_v1"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	peer := spiffeid.RequireFromString(os.Args[len(os.Args)-1])
	svid := must(x509svid.Load("svid.pem", "svid.key"))
	bundle := must(x509bundle.Load(peer.TrustDomain(), "bundle.pem"))
	authorizer := tlsconfig.AuthorizeID(peer)

	switch os.Args[1] {
	case "https":
		// Like most clients, it offers both versions of HTTP.
		transport := &http.Transport{TLSClientConfig: tlsconfig.MTLSClientConfig(svid, bundle, authorizer), ForceAttemptHTTP2: true}
		response := must((&http.Client{Transport: transport}).Get("https://" + os.Args[2]))
		fmt.Print(string(must(io.ReadAll(response.Body))))
	case "grpc":
		credentials := grpccredentials.MTLSClientCredentials(svid, bundle, authorizer)
		client := grpc_health_v1.NewHealthClient(must(grpc.NewClient(os.Args[2], grpc.WithTransportCredentials(credentials))))
		fmt.Print(must(client.Check(context.Background(), &grpc_health_v1.HealthCheckRequest{})).Status)
	case "serve":
		server := grpc.NewServer(grpc.Creds(grpccredentials.MTLSServerCredentials(svid, bundle, authorizer)))
		grpc_health_v1.RegisterHealthServer(server, health.NewServer())
		go server.Serve(must(net.Listen("tcp", ":9443")))
		https := &http.Server{
			TLSConfig: tlsconfig.MTLSServerConfig(svid, bundle, authorizer),
			Handler: http.HandlerFunc(func(response http.ResponseWriter, request *http.Request) {
				fmt.Fprint(response, request.TLS.PeerCertificates[0].URIs[0])
			}),
		}
		listener := must(net.Listen("tcp", ":8443"))
		fmt.Println("up")
		log.Fatal(https.ServeTLS(listener, "", ""))
	}
}
