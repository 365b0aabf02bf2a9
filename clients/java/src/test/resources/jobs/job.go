package main

import (
	"context"
	"log"
	"os"

	"job/freno"
)

func main() {
	if err := freno.NewPermission(os.Getenv("APP"), os.Getenv("STORE")).Wait(context.Background()); err != nil {
		log.Fatal(err)
	}
}
