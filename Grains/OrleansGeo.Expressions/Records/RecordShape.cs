namespace OrleansGeo.Expressions;

internal readonly record struct RecordField(string Name, SqlType Type);

/// <summary>The names and types of the fields of a record. Names may repeat.</summary>
internal sealed class RecordShape : IEquatable<RecordShape>
{
    // A record can have another in several fields, so a short statement could double the size at each level.
    private const int SizeMax = 10_000;

    private readonly int _size;
    private readonly int _hash;

    /// <summary>Creates a shape, or fails with 54011 if it is too large.</summary>
    public RecordShape(ImmutableArray<RecordField> fields, string? table = null)
    {
        (Fields, Table) = (fields, table);
        _size = fields.Sum(static one => 1 + ((one.Type.Element ?? one.Type).Shape?._size ?? 0));
        if (_size > SizeMax)
        {
            throw new SqlException(SqlStates.TooManyColumns, $"a row with the rows in it can have at most {SizeMax} fields");
        }

        _hash = fields.Aggregate(0, HashCode.Combine);
    }

    public ImmutableArray<RecordField> Fields { get; }

    /// <summary>The name of the table whose row this is, or null.</summary>
    public string? Table { get; }

    /// <summary>The stored name of that table or view; null for a system table. Shapes that differ only in this are equal.</summary>
    public string? Source { get; init; }

    public SqlType ToType() => SqlType.Record with { Shape = this };

    /// <summary>True for types of records whose comparison fails when it reaches some field. Their hashes would hide that.</summary>
    public static bool AreIncomparable(SqlType left, SqlType right) =>
        (left.Element ?? left).Shape is { } a && (right.Element ?? right).Shape is { } b
        && (a.Fields.Length != b.Fields.Length || a.Fields.Zip(b.Fields).Any(static pair => Differ(pair.First.Type, pair.Second.Type)));

    public bool Equals(RecordShape? other) =>
        ReferenceEquals(this, other) || (_hash == other?._hash && Table == other.Table && Fields.SequenceEqual(other.Fields));

    public override bool Equals(object? obj) => Equals(obj as RecordShape);

    public override int GetHashCode() => _hash;

    private static bool Differ(SqlType left, SqlType right) => !left.HasKindOf(right) || AreIncomparable(left, right);
}
