# The archive installs a node that serves S3.
. /common.sh

tar -xf /dist/*.tar.gz -C /tmp
/tmp/cairn-*/deploy/install.sh
rm -r /tmp/cairn-*

# Whoever forgets `sudo -u cairn` is told how to repair it.
cairn server --config /etc/cairn/node.yaml --bootstrap --once 2>/tmp/warning
grep '^  chown -R' /tmp/warning | sh
start /usr/local/lib/systemd/system/cairn.service
store
stored
stop
