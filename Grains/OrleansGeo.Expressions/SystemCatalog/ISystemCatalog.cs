namespace OrleansGeo.Expressions;

/// <summary>The definitions of one database at one moment, for the functions that describe them. An unknown oid gives null.</summary>
internal interface ISystemCatalog
{
    /// <summary>All schemas, also the built-in ones.</summary>
    IReadOnlyList<BuiltInObject> Schemas { get; }

    /// <summary>The path of the session.</summary>
    SearchPath Path { get; }

    /// <summary>True if the caller may change the definitions of the database.</summary>
    bool MayDefine { get; }

    /// <summary>True if the caller has all rights in all databases.</summary>
    bool IsAdministrator { get; }

    /// <summary>Returns the oid of the table, index or sequence that a name means. The name may have quotes and a schema.</summary>
    /// <exception cref="SqlException">The name is malformed, or its schema does not exist.</exception>
    long? FindRelation(string text);

    /// <summary>Returns the name of a relation as a statement must write it.</summary>
    string? NameOfRelation(long oid);

    /// <summary>Tells if the name of a relation finds it without a schema.</summary>
    bool? IsVisible(long oid);

    /// <summary>Does the same for a collation.</summary>
    bool? IsCollationVisible(long oid);

    /// <summary>Does the same for an enum, a domain, or an array of one.</summary>
    bool? IsTypeVisible(long oid);

    /// <summary>Returns the name of such a type as a statement must write it.</summary>
    string? NameOfType(long oid);

    /// <summary>Returns the enum or domain that a name means. Without a schema, it is looked for on the path.</summary>
    SqlType? FindType(string? schema, string name);

    /// <summary>Returns the oid of the routine of the database that a name means. The types of its inputs may follow the name.</summary>
    /// <exception cref="SqlException">The text is malformed or ambiguous, or its schema or one of its types does not exist.</exception>
    long? FindRoutine(string text);

    IRoutineTexts? DescribeRoutine(long oid);

    /// <summary>Returns the statement that creates an index, or one of its columns.</summary>
    /// <param name="column">The number of the column from 1, or 0 for the statement.</param>
    /// <param name="isPretty">Whether to leave out the schema.</param>
    string? DescribeIndex(long oid, long column, bool isPretty);

    /// <summary>Returns the order of a column of an index, by its number from 1.</summary>
    IndexColumnOrder? OrderOf(long oid, long column);

    /// <summary>True if INSERT and UPDATE can give a value to a column of a relation; false for any other oid.</summary>
    /// <param name="column">The number of the column; null for any.</param>
    bool IsWritable(long oid, long? column);

    /// <summary>True if DELETE can name a relation.</summary>
    bool AllowsDelete(long oid);

    /// <summary>True for a view in which INSTEAD OF triggers make a kind of change.</summary>
    bool IsWrittenByTriggers(long oid, TriggerEvent kind);

    /// <summary>Returns the query of a view of CREATE VIEW.</summary>
    string? DescribeView(long oid);

    /// <summary>Returns the statement that creates a trigger.</summary>
    string? DescribeTrigger(long oid, bool isPretty);

    /// <summary>Returns a constraint as CREATE TABLE declares it, without its name.</summary>
    /// <param name="isPretty">Whether to leave out needless parentheses.</param>
    string? DescribeConstraint(long oid, bool isPretty);

    /// <summary>Returns the qualified name of the sequence that a column owns, or null.</summary>
    /// <exception cref="SqlException">The table or the column does not exist.</exception>
    string? NameOfOwnedSequence(string table, string column);

    /// <summary>Returns the type of a column with its note for a dump, by the modifier that stands for both; otherwise null.</summary>
    string? DescribeNotedType(long modifier);

    /// <summary>Returns a type or an expression with the quotes that the session wants around names.</summary>
    string InWritten(string text) => text;

    /// <summary>Returns the comment of an object, or null.</summary>
    /// <param name="column">The number of a column, or 0 for the object itself.</param>
    /// <param name="table">The system table that lists the object; null for any.</param>
    string? CommentOf(long oid, long column, string? table);

    /// <summary>Does the same for a database that the caller may list.</summary>
    string? CommentOfDatabase(long oid);

    /// <summary>Tells if pg_database lists a database.</summary>
    bool ListsDatabase(string name);
}
