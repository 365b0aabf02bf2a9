-- freno 1.1.0 was stopped with SIGTERM in each job of StoppedJobsIT, on PostgreSQL 15.
-- First the changes that it had committed until then:
UPDATE updated SET n = 1 WHERE a = 0 AND id <= 100;
DELETE FROM purged WHERE a = 1 AND id < 101;
-- Then its own table, with the rows as it wrote them:
CREATE TABLE freno_jobs (
  name VARCHAR(128) NOT NULL PRIMARY KEY,
  work TEXT NOT NULL,
  done_to TEXT NULL,
  ends_at TEXT NOT NULL,
  about BIGINT NOT NULL,
  chunks BIGINT NOT NULL,
  seen BIGINT NOT NULL,
  changed BIGINT NOT NULL,
  finished BOOLEAN NOT NULL,
  started_at TIMESTAMPTZ NOT NULL DEFAULT CURRENT_TIMESTAMP,
  updated_at TIMESTAMPTZ NOT NULL DEFAULT CURRENT_TIMESTAMP
);
INSERT INTO freno_jobs VALUES ('freno change 16fa8e9a225d', 'UPDATE updated SET n = n + 1 WHERE a = 0 AND {chunk}', '100', '300', 0, 1, 100, 50, FALSE, '2026-12-25 20:57:24.416277+00', '2026-12-25 20:57:24.416277+00');
INSERT INTO freno_jobs VALUES ('freno change d0acfdfd1400', 'DELETE FROM purged WHERE (a = 1) AND {chunk}', '100', '300', 0, 1, 100, 50, FALSE, '2026-12-25 20:57:29.573603+00', '2026-12-25 20:57:29.573603+00');
