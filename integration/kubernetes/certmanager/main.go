// Runs cert-manager's own controllers for CA issuers: certmanager KUBECONFIG. The module of its program is not
// published, and would bring the clients of every cloud. There is no approver, so a test approves or denies.
package main

import (
	"context"
	"log"
	"os"

	"github.com/cert-manager/cert-manager/pkg/controller"
	"github.com/cert-manager/cert-manager/pkg/controller/certificaterequests/ca"
	"github.com/cert-manager/cert-manager/pkg/controller/issuers"
	_ "github.com/cert-manager/cert-manager/pkg/issuer/ca"
)

func main() {
	ctx := context.Background()
	factory := must(controller.NewContextFactory(ctx, controller.ContextOptions{Kubeconfig: os.Args[1]}))
	for _, name := range []string{issuers.ControllerName, ca.CRControllerName} {
		loop := must(controller.Known()[name](factory))
		go func() { log.Fatal(loop.Run(1, ctx)) }()
	}
	shared := must(factory.Build())
	shared.SharedInformerFactory.Start(ctx.Done())
	shared.KubeSharedInformerFactory.Start(ctx.Done())
	select {}
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
