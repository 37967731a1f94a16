"""Uses boto3's resource layer and paginators. Arguments: the endpoint and a new table's name."""
import sys
from decimal import Decimal

import boto3
from boto3.dynamodb.conditions import Attr, Key

endpoint, name = sys.argv[1:]
dynamodb = boto3.resource("dynamodb", endpoint_url=endpoint)
client = dynamodb.meta.client
table = dynamodb.create_table(
    TableName=name,
    BillingMode="PAY_PER_REQUEST",
    KeySchema=[{"AttributeName": "p", "KeyType": "HASH"}, {"AttributeName": "s", "KeyType": "RANGE"}],
    AttributeDefinitions=[{"AttributeName": "p", "AttributeType": "S"}, {"AttributeName": "s", "AttributeType": "N"}],
)
table.wait_until_exists()

key = {"p": "héllo 🌍", "s": Decimal("-1.5")}
item = {**key, "bytes": bytes(range(256)), "set": {1, 2}, "nested": {"list": [None, True, "", Decimal("9" * 38)]}}
table.put_item(Item=item)
assert table.get_item(Key=key)["Item"] == item
try:
    table.put_item(Item=key, ConditionExpression=Attr("p").not_exists())
    raise AssertionError("the condition was ignored")
except client.exceptions.ConditionalCheckFailedException:
    pass

with table.batch_writer() as batch:
    for s in range(30):
        batch.put_item(Item={"p": "many", "s": s, "even": s % 2 == 0})
page = table.query(
    KeyConditionExpression=Key("p").eq("many") & Key("s").between(8, 12),
    FilterExpression=Attr("even").eq(True),
    ScanIndexForward=False,
)
assert [one["s"] for one in page["Items"]] == [12, 10, 8] and page["ScannedCount"] == 5, page
print(sum(page["Count"] for page in client.get_paginator("scan").paginate(TableName=name, Limit=7)))
