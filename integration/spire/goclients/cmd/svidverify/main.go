// Svidverify verifies an X509-SVID of the trust domain demo.test with go-spiffe, and so with Go's crypto/x509. Its
// arguments are two PEM files: the chain, leaf first, and the roots. It prints "valid" or the error.
package main

import (
	"encoding/pem"
	"fmt"
	"os"

	"github.com/spiffe/go-spiffe/v2/bundle/x509bundle"
	"github.com/spiffe/go-spiffe/v2/spiffeid"
	"github.com/spiffe/go-spiffe/v2/svid/x509svid"
)

func verify(chainPath, rootsPath string) error {
	bundle, err := x509bundle.Load(spiffeid.RequireTrustDomainFromString("demo.test"), rootsPath)
	if err != nil {
		return err
	}
	text, err := os.ReadFile(chainPath)
	if err != nil {
		return err
	}
	var chain [][]byte
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		chain = append(chain, block.Bytes)
	}
	_, _, err = x509svid.ParseAndVerify(chain, bundle)
	return err
}

func main() {
	if err := verify(os.Args[1], os.Args[2]); err != nil {
		fmt.Println(err)
		return
	}
	fmt.Println("valid")
}
