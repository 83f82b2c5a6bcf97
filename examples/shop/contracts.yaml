topic: shop.payments.v1
table: shop.payments
key: [id]
fields: # total stays private
  - {name: id, type: int64}
  - {name: product_id, type: int64}
  - {name: quantity, type: int64}
events:
  - {type: PaymentReceived, on: insert}
---
topic: shop.products.v1
table: shop.products
decimals: string
key: [id]
fields:
  - {name: id, type: int64}
  - {name: name, type: string, from: [name, title]} # the column may have either name
  - {name: price, type: "decimal(18,2)"}
---
topic: shop.images.v1
table: shop.images
key: [id]
fields:
  - {name: id, type: int64}
  - {name: product_id, type: int64}
  - {name: content, type: bytes}
---
topic: shop.orders.v1 # also puts the parent's deletes into the binlog archive
table: shop.orders
key: [id]
fields:
  - {name: id, type: int64}
---
topic: shop.order-lines.v1
table: shop.order_lines
key: [id]
fields:
  - {name: id, type: int64}
  - {name: order_id, type: int64}
  - {name: product_id, type: int64}
