CREATE DATABASE shop CHARACTER SET utf8mb4;
CREATE TABLE shop.orders (
  id BIGINT UNSIGNED PRIMARY KEY, amount DECIMAL(10,2), placed DATETIME(3), due DATE, delay TIME,
  state ENUM('new','paid'), note VARCHAR(40) DEFAULT 'none', details JSON, code VARBINARY(4)
);
CREATE TABLE shop.`price$list` (id INT PRIMARY KEY);
CREATE TABLE shop.visits (page VARCHAR(40));
INSERT INTO shop.orders VALUES (18446744073709551615, 19.90, '2027-01-02 03:04:05.678', '0001-01-01', '-100:00:00', 'new', NULL, '{"a": 1}', x'00ff');
