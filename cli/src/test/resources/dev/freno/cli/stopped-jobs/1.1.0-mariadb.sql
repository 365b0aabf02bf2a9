-- freno 1.1.0 was stopped with SIGTERM in each job of StoppedJobsIT, on MariaDB 10.11.
-- First the changes that it had committed until then:
UPDATE updated SET n = 1 WHERE a = 0 AND id <= 100;
DELETE FROM purged WHERE a = 1 AND id < 101;
-- Then its own table, with the rows as it wrote them:
CREATE TABLE `freno_jobs` (
  `name` varchar(128) NOT NULL,
  `work` text NOT NULL,
  `done_to` text DEFAULT NULL,
  `ends_at` text NOT NULL,
  `about` bigint(20) NOT NULL,
  `chunks` bigint(20) NOT NULL,
  `seen` bigint(20) NOT NULL,
  `changed` bigint(20) NOT NULL,
  `finished` tinyint(1) NOT NULL,
  `started_at` timestamp NOT NULL DEFAULT current_timestamp(),
  `updated_at` timestamp NOT NULL DEFAULT current_timestamp(),
  PRIMARY KEY (`name`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
INSERT INTO freno_jobs VALUES ('freno change 35fd622b4f3e', 'DELETE FROM purged WHERE (a = 1) AND {chunk}', '100', '300', 300, 1, 100, 50, FALSE, '2026-12-25 20:58:10', '2026-12-25 20:58:10');
INSERT INTO freno_jobs VALUES ('freno change e45fe960b210', 'UPDATE updated SET n = n + 1 WHERE a = 0 AND {chunk}', '100', '300', 4, 1, 100, 50, FALSE, '2026-12-25 20:58:06', '2026-12-25 20:58:06');
