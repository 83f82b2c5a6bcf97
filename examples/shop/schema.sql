-- The payment service's database, which cdcd captures.
CREATE DATABASE shop;
CREATE TABLE shop.products (id BIGINT PRIMARY KEY, name VARCHAR(100) NOT NULL, price DECIMAL(10,2) NOT NULL);
CREATE TABLE shop.images (id BIGINT AUTO_INCREMENT PRIMARY KEY, product_id BIGINT NOT NULL, content LONGBLOB NOT NULL);
CREATE TABLE shop.payments (
  id BIGINT AUTO_INCREMENT PRIMARY KEY, product_id BIGINT NOT NULL, quantity INT NOT NULL, total DECIMAL(12,2) NOT NULL);
CREATE TABLE shop.orders (id BIGINT AUTO_INCREMENT PRIMARY KEY);
CREATE TABLE shop.order_lines (
  id BIGINT AUTO_INCREMENT PRIMARY KEY, order_id BIGINT NOT NULL, product_id BIGINT NOT NULL,
  FOREIGN KEY (order_id) REFERENCES shop.orders (id) ON DELETE CASCADE);
INSERT INTO shop.products VALUES (1, 'Mug', 8.90), (2, 'Teapot', 34.00);
INSERT INTO shop.orders VALUES (1);
INSERT INTO shop.order_lines VALUES (1, 1, 1);

-- The inventory service's database: its own stock, and three read models.
CREATE DATABASE inventory;
CREATE TABLE inventory.stock (product_id BIGINT PRIMARY KEY, available BIGINT NOT NULL);
CREATE TABLE inventory.products (id BIGINT PRIMARY KEY, name TEXT, price DECIMAL(18,2), cdcd_revision BIGINT NOT NULL);
CREATE TABLE inventory.images (id BIGINT PRIMARY KEY, product_id BIGINT, content LONGBLOB, cdcd_revision BIGINT NOT NULL);
CREATE TABLE inventory.order_lines (id BIGINT PRIMARY KEY, order_id BIGINT, product_id BIGINT, cdcd_revision BIGINT NOT NULL);
INSERT INTO inventory.stock VALUES (1, 10000), (2, 10000);

-- Neither service can read the other's database.
CREATE USER payment IDENTIFIED BY 'example', inventory IDENTIFIED BY 'example', cdcd IDENTIFIED BY 'example';
GRANT SELECT, INSERT ON shop.* TO payment;
GRANT ALL ON inventory.* TO inventory;
GRANT SELECT ON shop.* TO cdcd;
GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO cdcd;

-- Log each statement, so that cdcd can read the request id from its comment.
SET PERSIST binlog_rows_query_log_events = ON;
