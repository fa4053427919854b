// Command bundles prints what go-spiffe fetches: the SPIFFE ID, the domains with roots, the domains with JWT keys.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"

	"github.com/spiffe/go-spiffe/v2/workloadapi"
)

func main() {
	ctx, address := context.Background(), workloadapi.WithAddr(os.Args[1])
	fmt.Println(must(workloadapi.FetchX509Context(ctx, address)).DefaultSVID().ID)
	var roots, keys []string
	for _, bundle := range must(workloadapi.FetchX509Bundles(ctx, address)).Bundles() {
		roots = append(roots, bundle.TrustDomain().Name())
	}
	for _, bundle := range must(workloadapi.FetchJWTBundles(ctx, address)).Bundles() {
		if !bundle.Empty() {
			keys = append(keys, bundle.TrustDomain().Name())
		}
	}
	fmt.Println(strings.Join(roots, " "))
	fmt.Println(strings.Join(keys, " "))
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
