mysql: [Warning] Using a password on the command line interface can be insecure.
*************************** 1. row ***************************
       Table: audit
Create Table: CREATE TABLE `audit` (
  `id` int NOT NULL,
  `text` text,
  PRIMARY KEY (`id`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_0900_ai_ci
*************************** 1. row ***************************
                View: totals
         Create View: CREATE ALGORITHM=UNDEFINED DEFINER=`root`@`localhost` SQL SECURITY DEFINER VIEW `totals` AS select `orders`.`id` AS `id`,`orders`.`total` AS `total` from `orders`
character_set_client: utf8mb4
collation_connection: utf8mb4_0900_ai_ci
*************************** 1. row ***************************
       Table: orders
Create Table: CREATE TABLE `orders` (
  `id` int NOT NULL,
  `total` int NOT NULL,
  `note` varchar(20) DEFAULT 'it''s' COMMENT 'Warning: a; b',
  PRIMARY KEY (`id`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_0900_ai_ci
