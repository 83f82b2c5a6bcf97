*************************** 1. row ***************************
       Table: audit
Create Table: CREATE TABLE `audit` (
  `id` int(11) NOT NULL,
  `text` text DEFAULT NULL,
  PRIMARY KEY (`id`)
) ENGINE=InnoDB DEFAULT CHARSET=latin1 COLLATE=latin1_swedish_ci
*************************** 1. row ***************************
                View: totals
         Create View: CREATE ALGORITHM=UNDEFINED DEFINER=`root`@`localhost` SQL SECURITY DEFINER VIEW `totals` AS select `orders`.`id` AS `id`,`orders`.`total` AS `total` from `orders`
character_set_client: utf8mb3
collation_connection: utf8mb3_general_ci
*************************** 1. row ***************************
       Table: orders
Create Table: CREATE TABLE `orders` (
  `id` int(11) NOT NULL,
  `total` int(11) NOT NULL,
  `note` varchar(20) DEFAULT 'it''s' COMMENT 'Warning: a; b',
  PRIMARY KEY (`id`)
) ENGINE=InnoDB DEFAULT CHARSET=latin1 COLLATE=latin1_swedish_ci
