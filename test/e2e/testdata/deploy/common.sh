# Shared by the scripts that run in a Debian root.
set -euxo pipefail
cd /

bootstrap() { sudo -u cairn cairn server --config /etc/cairn/node.yaml --bootstrap --once; }

# start UNIT runs a unit's command without systemd.
start() {
	setpriv --reuid cairn --regid cairn --init-groups $(sed -n 's/^ExecStart=//p' "$1") >/tmp/cairn.log 2>&1 &
	node=$!
	cairn ready --wait 2m
}

stop() {
	kill $node
	wait $node
}

# s3 PATH [CURL OPTION...]
s3() {
	curl -fsS --aws-sigv4 aws:amz:us-east-1:s3 -H x-amz-content-sha256:UNSIGNED-PAYLOAD \
		--user "$(sed -n 's/^aws.* = //p' /var/lib/cairn/credentials | paste -sd:)" "http://127.0.0.1:9000$1" "${@:2}"
}

store() {
	s3 /demo -X PUT
	s3 /demo/hello -X PUT -d hello
}

stored() { [ "$(s3 /demo/hello)" = hello ]; }
