# Starts one of three nodes on this machine: sh node.sh 1
exec build/tickets serve --node "n$1" --data "cluster/n$1" --listen "127.0.0.$1:8080" --cluster-listen "127.0.0.$1:7000" \
  --join 127.0.0.1:7000 --join 127.0.0.2:7000 --join 127.0.0.3:7000 --set cluster.shards=3 \
  --set cluster.authorityFile=cluster/certificates/authority.pem \
  --set "cluster.certificateFile=cluster/certificates/n$1.pem" --set "cluster.keyFile=cluster/certificates/n$1-key.pem"
