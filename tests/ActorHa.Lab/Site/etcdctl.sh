#!/bin/bash
# etcdctl in a host of a lab with certificates: who names none shows the host's own, and an endpoint's http is https. So one script
# serves labs with certificates and without. etcd 3.4.23 itself cannot serve both kinds of client at one port.
real=/run/lab/etcdctl
given=("$@")

[ -z "${ETCDCTL_CACERT-}${ETCDCTL_CERT-}${ETCDCTL_KEY-}" ] || exec $real "$@"
words=() before=
while [ $# -gt 0 ] && [ "$1" != -- ]; do
  case ${1%%=*} in
    --cacert | --cert | --key) exec $real "${given[@]}" ;;
  esac
  case --endpoints in
    "$before" | "${1%%=*}") words+=("${1//http:\/\//https://}") ;;
    *) words+=("$1") ;;
  esac
  before=$1
  shift
done
[ -z "${ETCDCTL_ENDPOINTS-}" ] || ETCDCTL_ENDPOINTS=${ETCDCTL_ENDPOINTS//http:\/\//https://}
export ETCDCTL_CACERT={ca} ETCDCTL_CERT={certificate} ETCDCTL_KEY={key}
exec $real "${words[@]}" "$@"
