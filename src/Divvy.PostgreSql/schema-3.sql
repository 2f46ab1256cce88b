-- Version 3 has a primary key on every table. Instances that migrate at once wait here, and not for each other's locks.
DO $$ BEGIN LOCK TABLE {schema}.migrations IN SHARE ROW EXCLUSIVE MODE; END $$;

INSERT INTO {schema}.migrations VALUES (3, 1);

-- A restore continues after it has failed to load a table. This row shows that "entries" was loaded. It belongs to no
-- namespace, and has expired, so that no query of values finds it.
INSERT INTO {schema}.entries VALUES ('', 0, '', 'loaded', NULL, '', 1) ON CONFLICT DO NOTHING;

-- Every dump inserts version 1. If that exists, the dump is being loaded over other data, and the tables may end up with
-- the rows of two moments. Version 0 records that, and no package can read it. A restore into an empty database creates
-- the trigger after it has loaded the rows.
CREATE OR REPLACE FUNCTION {schema}.note_second_load() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    IF NOT EXISTS (SELECT FROM {schema}.migrations WHERE version = NEW.version) THEN
        RETURN NEW;
    END IF;
    IF NEW.version = 1 THEN
        INSERT INTO {schema}.migrations VALUES (0, 1000000);
    END IF;
    -- A duplicate key would roll the record back.
    IF EXISTS (SELECT FROM {schema}.migrations WHERE version = 0) THEN
        RETURN NULL;
    END IF;
    RETURN NEW;
END
$$;

CREATE TRIGGER second_load BEFORE INSERT ON {schema}.migrations
FOR EACH ROW EXECUTE FUNCTION {schema}.note_second_load();

-- Set from when an operator accepts the database with a pause, until the namespace is resumed.
ALTER TABLE {schema}.clusters ADD COLUMN is_paused boolean NOT NULL DEFAULT false;
