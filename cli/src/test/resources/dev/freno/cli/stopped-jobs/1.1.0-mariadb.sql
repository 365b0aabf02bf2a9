-- Written by StoppedJobsRecorder, after freno 1.1.0 was stopped with SIGTERM in each job.
DELETE FROM own_move WHERE id IN (2,4,6,8,10,12,14,16,18,20,22,24,26,28,30,32,34,36,38,40,42,44,46,48,50,52,54,56,58,60,62,64,66,68,70,72,74,76,78,80,82,84,86,88,90,92,94,96,98,100);
INSERT INTO own_move_copy SELECT * FROM flags WHERE id IN (2,4,6,8,10,12,14,16,18,20,22,24,26,28,30,32,34,36,38,40,42,44,46,48,50,52,54,56,58,60,62,64,66,68,70,72,74,76,78,80,82,84,86,88,90,92,94,96,98,100);
UPDATE own_not_in SET n = 1 WHERE id IN (2,4,6,8,10,12,14,16,18,20,22,24,26,28,30,32,34,36,38,40,42,44,46,48,50,52,54,56,58,60,62,64,66,68,70,72,74,76,78,80,82,84,86,88,90,92,94,96,98,100);
DELETE FROM purged WHERE id IN (1,3,5,7,9,11,13,15,17,19,21,23,25,27,29,31,33,35,37,39,41,43,45,47,49,51,53,55,57,59,61,63,65,67,69,71,73,75,77,79,81,83,85,87,89,91,93,95,97,99);
UPDATE updated SET n = 1 WHERE id IN (2,4,6,8,10,12,14,16,18,20,22,24,26,28,30,32,34,36,38,40,42,44,46,48,50,52,54,56,58,60,62,64,66,68,70,72,74,76,78,80,82,84,86,88,90,92,94,96,98,100);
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
INSERT INTO freno_jobs (name, work, done_to, ends_at, about, chunks, seen, changed, finished) VALUES ('freno change 35fd622b4f3e', 'DELETE FROM purged WHERE (a = 1) AND {chunk}', '100', '300', '300', '1', '100', '50', '0');
INSERT INTO freno_jobs (name, work, done_to, ends_at, about, chunks, seen, changed, finished) VALUES ('freno change 97716a1505ec', 'UPDATE own_not_in SET n = n + 1 WHERE id NOT IN (SELECT id FROM flags WHERE a = 1) AND {chunk}', '100', '300', '300', '1', '100', '50', '0');
INSERT INTO freno_jobs (name, work, done_to, ends_at, about, chunks, seen, changed, finished) VALUES ('freno change e45fe960b210', 'UPDATE updated SET n = n + 1 WHERE a = 0 AND {chunk}', '100', '300', '300', '1', '100', '50', '0');
INSERT INTO freno_jobs (name, work, done_to, ends_at, about, chunks, seen, changed, finished) VALUES ('freno change e5a776a265eb', 'INSERT INTO own_move_copy SELECT * FROM own_move WHERE a = 0 AND {chunk};
DELETE FROM own_move WHERE a = 0 AND {chunk}', '100', '300', '300', '1', '100', '50', '0')
