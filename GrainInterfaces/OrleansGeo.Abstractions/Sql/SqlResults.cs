using System.Runtime.InteropServices;

namespace OrleansGeo.Sql;

/// <summary>A column of the result of a statement.</summary>
/// <param name="Name">The name, which need not be unique.</param>
/// <param name="Type">The name of its type in PostgreSQL.</param>
[Encoded]
internal sealed record SqlResultColumn(string Name, string Type)
{
    /// <summary>The oid of its type, for a connection.</summary>
    public int TypeOid { get; init; }

    /// <summary>The modifier of its type as PostgreSQL encodes it, for a connection.</summary>
    public int TypeModifier { get; init; } = -1;

    /// <summary>The oid of the table whose column it shows, for a connection; zero if it is computed.</summary>
    [Since(3)]
    public int TableOid { get; init; }

    /// <summary>The attnum of that column.</summary>
    [Since(3)]
    public int ColumnNumber { get; init; }

    /// <summary>For a name beyond ASCII, the encoding of the client at its statement. The rest of the batch may change that.</summary>
    [NotEncoded]
    public string? NameEncoding { get; init; }
}

/// <summary>A call of set_config, with the value in its usual form.</summary>
[Encoded]
internal sealed record SqlSettingChange(string Name, string Value, bool IsLocal);

/// <summary>
/// The result of one statement. Arrays are JSON. A value that no <see cref="DatumType"/> can hold, such as an interval or a number of 40
/// digits, is a string with the text that PostgreSQL prints.
/// </summary>
[Encoded]
internal sealed record SqlResult(ImmutableArray<SqlResultColumn> Columns, ImmutableArray<ImmutableArray<Datum>> Rows)
{
    /// <summary>The command as PostgreSQL names it in its answer, such as <c>INSERT</c> or <c>CREATE TABLE</c>.</summary>
    public string Command { get; init; } = "SELECT";

    /// <summary>The number of rows that the statement returned, or that it changed; null for other commands.</summary>
    public long? RowCount { get; init; }

    /// <summary>Remarks for the user, such as that a table to drop did not exist.</summary>
    public ImmutableArray<string> Notices { get; init; } = [];

    /// <summary>For a connection, the rows are here instead of in <see cref="Rows"/>. Null if the statement returns none.</summary>
    public SqlEncodedRows? Encoded { get; init; }

    /// <summary>
    /// The name of the prepared statement of a DEALLOCATE, <see cref="ISqlCursors.BinaryRows"/>, or the settings that the query of a
    /// DECLARE reads.
    /// </summary>
    public string? Subject { get; init; }

    /// <summary>The number of savepoints after SAVEPOINT, RELEASE or any ROLLBACK; else null.</summary>
    [Since(3)]
    public int? Savepoints { get; init; }

    /// <summary>The values that a statement of a connection has got from sequences; null for none.</summary>
    [Since(3)]
    public SqlSequenceValues? Sequences { get; init; }

    /// <summary>Remarks that the result may not be what the user expects, such as that it lacks a silent node.</summary>
    [Since(3)]
    public ImmutableArray<string> Warnings { get; init; } = [];

    /// <summary>The measurements of the node that has executed the statement. The called node counts it.</summary>
    [Since(3)]
    public SqlWork Work { get; init; }

    /// <summary>The settings that a statement of a connection has changed, in their order.</summary>
    [Since(3)]
    public ImmutableArray<SqlSettingChange> Settings { get; init; } = [];
}

/// <summary>The work of one statement.</summary>
/// <param name="Micros">The time of its last attempt, without the commit; zero if nothing was measured.</param>
/// <param name="RowsRead">The rows and index entries that replicas have read in that attempt.</param>
/// <param name="Retries">The attempts before it.</param>
[Encoded]
[StructLayout(LayoutKind.Auto)]
internal readonly record struct SqlWork(long Micros, long RowsRead, int Retries);

/// <summary>Rows in the format of PostgreSQL's protocol.</summary>
/// <param name="Messages">The content of each DataRow, or for a COPY of each CopyData.</param>
/// <param name="Copy">The form of the data of a COPY TO STDOUT; else null.</param>
[Encoded]
internal sealed record SqlEncodedRows(ImmutableArray<ImmutableArray<byte>> Messages, SqlCopyRequest? Copy)
{
    /// <summary>The id with which the next piece of the result is fetched; empty for the last piece.</summary>
    public ImmutableArray<byte> Rest { get; init; } = [];
}

/// <summary>The outcome of a transaction of SQL, as it is recorded for a repetition.</summary>
/// <param name="Results">Null after an error, and if they could not be recorded.</param>
/// <param name="Error">Null if the transaction has committed.</param>
/// <param name="Attempt">A random id, by which an attempt knows its own record.</param>
[Encoded]
internal sealed record SqlOutcome(SqlResults? Results, GeoError? Error, ImmutableArray<byte> Attempt);

/// <summary>The results of the statements of one request, in their order.</summary>
[Encoded]
internal sealed record SqlResults(ImmutableArray<SqlResult> Items);
