#!/usr/bin/env bash
# Drives a Millrace server with the AWS CLI: create, put, get, split, update-shard-count, list, delete; then Firehose.
# Usage: aws-cli.sh ENDPOINT [STREAM]     e.g. aws-cli.sh http://127.0.0.1:4567
# AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY are a key that may do everything, where the server looks at them; the key in
# POWERLESS_KEY, as ID:SECRET, may do nothing. With DELIVERED, the directory that the server has as the place of all buckets, the
# script looks at what is delivered.
set -euo pipefail

endpoint=${1:?usage: aws-cli.sh ENDPOINT [STREAM]}
stream=${2:-aws-cli-check}

# The distribution's first: on the PATH there may be a version manager's stand-in with nothing behind it.
cli=
for candidate in ${AWS_CLI:-/usr/bin/aws aws}; do
    if "$candidate" --version >/dev/null 2>&1; then
        cli=$candidate
        break
    fi
done
if [ -z "$cli" ]; then
    echo "The AWS CLI is missing. Install it (Debian, Ubuntu: apt-get install awscli) or set AWS_CLI to where it is." >&2
    exit 3
fi

export AWS_ACCESS_KEY_ID=${AWS_ACCESS_KEY_ID:-any} AWS_SECRET_ACCESS_KEY=${AWS_SECRET_ACCESS_KEY:-any}
export AWS_DEFAULT_REGION=us-east-1 AWS_PAGER=
export AWS_CONFIG_FILE=/dev/null AWS_SHARED_CREDENTIALS_FILE=/dev/null AWS_EC2_METADATA_DISABLED=true
unset AWS_PROFILE AWS_SESSION_TOKEN

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

kinesis() {
    "$cli" --endpoint-url "$endpoint" --output text kinesis "$@"
}

# expect WHAT ACTUAL WANTED
expect() {
    if [ "$2" != "$3" ]; then
        echo "$1: expected '$3', got '$2'" >&2
        exit 1
    fi
    echo "ok: $1"
}

summary() {
    kinesis describe-stream-summary --stream-name "$stream" --query "StreamDescriptionSummary.$1"
}

await_active() {
    for _ in $(seq 100); do
        if [ "$(summary StreamStatus)" = ACTIVE ]; then
            return
        fi
    done
    echo "$stream does not become ACTIVE" >&2
    exit 1
}

echo "$("$cli" --version) against $endpoint"

kinesis create-stream --stream-name "$stream" --shard-count 1
kinesis wait stream-exists --stream-name "$stream"
expect "create-stream" "$(summary '[StreamStatus,OpenShardCount]')" $'ACTIVE\t1'

printf 'hello, \x00 world' >"$work/data"
first=$(kinesis put-record --stream-name "$stream" --partition-key k --data "fileb://$work/data" --query SequenceNumber)
expect "put-record" "${#first}" 56
printf '[{"PartitionKey":"a","Data":"b25l"},{"PartitionKey":"b","Data":"dHdv"}]' >"$work/records.json"
expect "put-records" "$(kinesis put-records --stream-name "$stream" --records "file://$work/records.json" \
    --query FailedRecordCount)" 0

iterator=$(kinesis get-shard-iterator --stream-name "$stream" --shard-id shardId-000000000000 \
    --shard-iterator-type TRIM_HORIZON --query ShardIterator)
# An answer may come before a record is seen.
for _ in $(seq 100); do
    page=$(kinesis get-records --shard-iterator "$iterator" --query 'Records[].[PartitionKey,Data]')
    [ "$(wc -l <<<"$page")" -eq 3 ] && break
done
expect "get-records: keys" "$(cut -f1 <<<"$page" | tr '\n' ' ')" "k a b "
expect "get-records: data" "$(head -1 <<<"$page" | cut -f2)" "$(base64 <"$work/data")"

kinesis split-shard --stream-name "$stream" --shard-to-split shardId-000000000000 \
    --new-starting-hash-key 170141183460469231731687303715884105728
await_active
expect "split-shard" "$(kinesis list-shards --stream-name "$stream" --shard-filter Type=AT_LATEST \
    --query 'Shards[].[ShardId,ParentShardId]' | tr '\t\n' '< ')" \
    "shardId-000000000001<shardId-000000000000 shardId-000000000002<shardId-000000000000 "

expect "update-shard-count" "$(kinesis update-shard-count --stream-name "$stream" --target-shard-count 4 \
    --scaling-type UNIFORM_SCALING --query '[CurrentShardCount,TargetShardCount]')" $'2\t4'
await_active
expect "open shards" "$(summary OpenShardCount)" 4

expect "list-streams" "$(kinesis list-streams --query "length(StreamNames[?@=='$stream'])")" 1
kinesis add-tags-to-stream --stream-name "$stream" --tags team=ads
expect "list-tags-for-stream" "$(kinesis list-tags-for-stream --stream-name "$stream" --query 'Tags[].[Key,Value]')" \
    $'team\tads'

refused=$(kinesis put-record --stream-name no-such-stream --partition-key k --data "fileb://$work/data" 2>&1 || true)
case $refused in
    *ResourceNotFoundException*"Stream no-such-stream under account"*) echo "ok: a missing stream is refused" ;;
    *) expect "a missing stream is refused" "$refused" ResourceNotFoundException ;;
esac

if [ -n "${POWERLESS_KEY:-}" ]; then
    refused=$(AWS_ACCESS_KEY_ID=${POWERLESS_KEY%%:*} AWS_SECRET_ACCESS_KEY=${POWERLESS_KEY#*:} \
        kinesis put-record --stream-name "$stream" --partition-key k --data "fileb://$work/data" 2>&1 || true)
    case $refused in
        *AccessDeniedException*"is not authorized to perform: kinesis:PutRecord"*) echo "ok: a key without the right is refused" ;;
        *) expect "a key without the right is refused" "$refused" AccessDeniedException ;;
    esac
fi

kinesis delete-stream --stream-name "$stream"
kinesis wait stream-not-exists --stream-name "$stream"
expect "delete-stream" "$(kinesis list-streams --query "length(StreamNames[?@=='$stream'])")" 0

# Older ones believe that Firehose keeps records for a minute at least.
printf '[default]\nparameter_validation = false\n' >"$work/config"
firehose() {
    AWS_CONFIG_FILE="$work/config" "$cli" --endpoint-url "$endpoint" --output text firehose "$@"
}

bucket=$stream-bucket
destination="RoleARN=arn:aws:iam::000000000000:role/any,BucketARN=arn:aws:s3:::$bucket,Prefix=in/,"
destination+="BufferingHints={SizeInMBs=1,IntervalInSeconds=0},CompressionFormat=GZIP"
expect "create-delivery-stream" "$(firehose create-delivery-stream --delivery-stream-name "$stream" \
    --extended-s3-destination-configuration "$destination")" "arn:aws:firehose:us-east-1:000000000000:deliverystream/$stream"
delivery() {
    firehose describe-delivery-stream --delivery-stream-name "$stream" --query "DeliveryStreamDescription.$1"
}
for _ in $(seq 100); do
    [ "$(delivery DeliveryStreamStatus)" = ACTIVE ] && break
done
expect "describe-delivery-stream" "$(delivery '[DeliveryStreamStatus,VersionId,DeliveryStreamType]')" $'ACTIVE\t1\tDirectPut'
firehose tag-delivery-stream --delivery-stream-name "$stream" --tags Key=team,Value=ads
expect "list-tags-for-delivery-stream" \
    "$(firehose list-tags-for-delivery-stream --delivery-stream-name "$stream" --query 'Tags[].[Key,Value]')" $'team\tads'

seq -f 'line %g' 401 >"$work/lines"
line=$(head -1 "$work/lines" | base64)
firehose put-record --delivery-stream-name "$stream" --record "Data=$line" >"$work/answer"
while read -r line; do
    printf ',{"Data":"%s"}' "$(base64 <<<"$line")"
done < <(tail -n +2 "$work/lines") | sed 's/^,/[/; s/$/]/' >"$work/records.json"
expect "put-record-batch" "$(firehose put-record-batch --delivery-stream-name "$stream" \
    --records "file://$work/records.json" --query '[FailedPutCount,length(RequestResponses)]')" $'0\t400'

delivered() {
    find "$DELIVERED/$bucket" -name '*.gz' -exec zcat {} + | sort
}
if [ -n "${DELIVERED:-}" ]; then
    deadline=$((SECONDS + 60))
    until [ "$(delivered | wc -l)" -ge 401 ] || [ $SECONDS -ge $deadline ]; do
        sleep 0.2
    done
    expect "all records are delivered, each once" "$(delivered)" "$(sort "$work/lines")"
fi

firehose update-destination --delivery-stream-name "$stream" --current-delivery-stream-version-id 1 \
    --destination-id destinationId-000000000001 --extended-s3-destination-update CompressionFormat=Snappy
expect "update-destination" "$(delivery 'Destinations[0].S3DestinationDescription.[Prefix,CompressionFormat]')" $'in/\tSnappy'
firehose delete-delivery-stream --delivery-stream-name "$stream"
for _ in $(seq 100); do
    firehose describe-delivery-stream --delivery-stream-name "$stream" >"$work/answer" 2>&1 || break
done
expect "delete-delivery-stream" "$(grep -c ResourceNotFoundException "$work/answer")" 1
expect "its own stream goes with it" "$(kinesis list-streams --query "length(StreamNames[?@=='firehose.$stream'])")" 0

# Without records nobody is called.
cat >"$work/hook.json" <<END
{"EndpointConfiguration": {"Url": "http://127.0.0.1:1/records", "Name": "hook", "AccessKey": "a secret"},
 "RequestConfiguration": {"ContentEncoding": "GZIP"},
 "S3Configuration": {"RoleARN": "arn:aws:iam::000000000000:role/any", "BucketARN": "arn:aws:s3:::$bucket"}}
END
firehose create-delivery-stream --delivery-stream-name "$stream-hook" \
    --http-endpoint-destination-configuration "file://$work/hook.json" >"$work/answer"
expect "an HTTP endpoint is described without its access key" "$(firehose describe-delivery-stream \
    --delivery-stream-name "$stream-hook" --output json --query \
    'DeliveryStreamDescription.Destinations[0].HttpEndpointDestinationDescription.EndpointConfiguration' | tr -d ' \n')" \
    '{"Url":"http://127.0.0.1:1/records","Name":"hook"}'
firehose delete-delivery-stream --delivery-stream-name "$stream-hook"
echo "AWS CLI: all well"
