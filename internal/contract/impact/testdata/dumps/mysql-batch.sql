Table	Create Table
audit	CREATE TABLE `audit` (\n  `id` int NOT NULL,\n  `text` text,\n  PRIMARY KEY (`id`)\n) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_0900_ai_ci
View	Create View	character_set_client	collation_connection
totals	CREATE ALGORITHM=UNDEFINED DEFINER=`root`@`localhost` SQL SECURITY DEFINER VIEW `totals` AS select `orders`.`id` AS `id`,`orders`.`total` AS `total` from `orders`	utf8mb4	utf8mb4_0900_ai_ci
Table	Create Table
orders	CREATE TABLE `orders` (\n  `id` int NOT NULL,\n  `total` int NOT NULL,\n  `note` varchar(20) DEFAULT 'it''s' COMMENT 'Warning: a; b',\n  PRIMARY KEY (`id`)\n) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_0900_ai_ci
