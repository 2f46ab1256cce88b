CREATE TABLE totals (key text PRIMARY KEY, records bigint NOT NULL, bytes bigint NOT NULL);

-- The last record of each shard that is in the totals.
CREATE TABLE positions (shard text PRIMARY KEY, sequence numeric NOT NULL, subsequence bigint NOT NULL);
