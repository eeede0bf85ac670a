// Package e2e tests the product from outside: six real processes in three zones,
// real S3 clients, and faults as they happen to machines. It needs aws, s3cmd,
// rclone, restic, curl, openssl and python3 on PATH; one that is missing fails the test.
//
//	go test ./test/e2e                          what CI runs
//	go test ./test/e2e -run Large -long         one object of 5 GiB
//	go test ./test/e2e -run Guest -long         machines with kernels of their own
//	go test ./test/e2e -run Kill -v             one fault of each kind, and the table
//	go test -timeout 0 ./test/e2e -run Kill -v -chaos 30m     by chance for half an hour
//	go test -timeout 0 ./test/e2e -run TestFiles/NodesDie -v -chaos 30m     the same with files
//
// When a test fails, the logs of the nodes are kept and their place is told.
package e2e
