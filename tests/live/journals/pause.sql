-- Written by batond on 22 December 2026: server01 holds it, and the group is paused.
PRAGMA application_id=1111577678;
PRAGMA user_version=1;
BEGIN TRANSACTION;
CREATE TABLE record( id INTEGER PRIMARY KEY, wall_ms INTEGER NOT NULL, boot_ms INTEGER NOT NULL, grp TEXT NOT NULL, seq INTEGER NOT NULL, kind TEXT NOT NULL, epoch INTEGER NOT NULL, plan INTEGER, plan_kind TEXT, node TEXT, step INTEGER, attempt INTEGER, name TEXT, from_ TEXT, to_ TEXT, row INTEGER, outcome TEXT, text TEXT, UNIQUE(grp, seq));
INSERT INTO record VALUES(7,1797987108445,13745775,'files',1,'grant',1,NULL,NULL,'server01',NULL,NULL,'c07f42dc45446752',NULL,NULL,NULL,NULL,'it alone serves');
INSERT INTO record VALUES(8,1797987108445,13745775,'files',2,'transition',1,NULL,NULL,'server01',NULL,NULL,'adopted','Unknown','Active',14,NULL,'it alone serves');
INSERT INTO record VALUES(9,1797987108445,13745775,'files',3,'transition',1,NULL,NULL,'server02',NULL,NULL,'fit','Unknown','Standby',10,NULL,'all probes ok');
INSERT INTO record VALUES(126,1797987111357,13748688,'files',4,'pause',1,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'pause by root via socket: patch day');
CREATE TABLE observation( id INTEGER PRIMARY KEY, wall_ms INTEGER NOT NULL, boot_ms INTEGER NOT NULL, grp TEXT NOT NULL, node TEXT, name TEXT NOT NULL, outcome TEXT NOT NULL, latency_us INTEGER NOT NULL, text TEXT);
CREATE INDEX record_kind ON record(grp, kind, seq);
CREATE INDEX record_plan ON record(grp, kind, plan);
CREATE INDEX observation_time ON observation(wall_ms);
CREATE INDEX observation_shelf ON observation((unicode(grp) + 3 * unicode(substr(grp, -1)) + 7 * unicode(substr(grp, -2))) % 32, wall_ms);
COMMIT;
