-- Small tables for the rules of names, joins and groups. They share column names, with equal and with different types.
CREATE TABLE teachers (id integer PRIMARY KEY, name text NOT NULL, boss_id integer, room varchar(4), "Badge" text);
CREATE TABLE courses (course_id smallint PRIMARY KEY, id bigint, title varchar(20) NOT NULL UNIQUE, fee numeric(6,2), topics text[]);
CREATE TABLE grades (course_id integer, pupil text, grade integer, room varchar(8), PRIMARY KEY (course_id, pupil));
CREATE INDEX ON grades (grade, pupil);
INSERT INTO teachers VALUES (1, 'Ito', NULL, 'A1', 'gold'), (2, 'Kaur', 1, 'A1', NULL), (3, 'Lund', 1, NULL, 'red'), (4, 'Moss', 3, 'B2', 'red');
INSERT INTO courses VALUES
    (10, 1, 'Algebra', 120.5, '{sets,groups}'), (11, 1, 'Logic', 80, '{sets}'), (12, 3, 'Drawing', NULL, '{}'), (13, NULL, 'Choir', 0, NULL);
INSERT INTO grades VALUES
    (10, 'Ann', 1, 'A1'), (10, 'Bo', 3, 'A1'), (10, 'Cy', NULL, NULL), (11, 'Ann', 2, 'B2'), (11, 'Bo', 2, 'Hall'), (14, 'Dee', 5, 'Hall');
