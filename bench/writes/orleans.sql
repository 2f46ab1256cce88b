-- The least that Orleans's provider needs: one statement a write, by primary key.
CREATE TABLE grains (id text PRIMARY KEY, payloadbinary bytea, version int);
CREATE TABLE reminders (grainid text, remindername text, starttime timestamptz, period bigint, hash bigint, version int,
  PRIMARY KEY (grainid, remindername));
CREATE TABLE orleansquery (querykey text, querytext text);
INSERT INTO orleansquery VALUES
  ('WriteToStorageKey', 'INSERT INTO grains VALUES (@GrainIdExtensionString, @PayloadBinary, 1) ON CONFLICT (id) DO UPDATE
     SET payloadbinary = @PayloadBinary, version = grains.version + 1 WHERE grains.version = @GrainStateVersion
     RETURNING version AS NewGrainStateVersion'),
  ('ReadFromStorageKey', 'SELECT payloadbinary, version FROM grains WHERE id = @GrainIdExtensionString'),
  ('ClearStorageKey', 'DELETE FROM grains WHERE id = @GrainIdExtensionString RETURNING version + 1'),
  ('UpsertReminderRowKey', 'INSERT INTO reminders VALUES (@GrainId, @ReminderName, @StartTime, @Period, @GrainHash, 0)
     ON CONFLICT (grainid, remindername) DO UPDATE SET starttime = @StartTime, period = @Period, version = reminders.version + 1
     RETURNING version'),
  ('ReadRangeRows1Key', 'SELECT * FROM reminders WHERE hash > @BeginHash AND hash <= @EndHash'),
  ('ReadRangeRows2Key', 'SELECT * FROM reminders WHERE hash > @BeginHash OR hash <= @EndHash'),
  ('ReadReminderRowsKey', 'SELECT * FROM reminders WHERE grainid = @GrainId'),
  ('ReadReminderRowKey', 'SELECT * FROM reminders WHERE grainid = @GrainId AND remindername = @ReminderName'),
  ('DeleteReminderRowKey', 'DELETE FROM reminders WHERE grainid = @GrainId AND remindername = @ReminderName RETURNING 1'),
  ('DeleteReminderRowsKey', 'DELETE FROM reminders');
