CREATE TABLE fences (shard text PRIMARY KEY, generation bigint NOT NULL);
CREATE TABLE documents (key text PRIMARY KEY, body text NOT NULL);
