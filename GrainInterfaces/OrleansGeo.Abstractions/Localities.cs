namespace OrleansGeo;

/// <summary>The placement of a table's rows. Closed.</summary>
[Encoded]
public abstract record TableLocality
{
    private TableLocality()
    {
    }

    /// <summary>All rows are in one home region: the given region, or the database's primary region if null.</summary>
    [Encoded(1)]
    public sealed record Regional(string? Region = null) : TableLocality;

    /// <summary>Each row is in the region that its region column contains. Keys are unique across all regions.</summary>
    /// <param name="Column">The region column, of type string.</param>
    /// <param name="As">
    /// The rule that computes the region from other columns. If null, the writer sets the region, or it is that of the called node.
    /// </param>
    /// <param name="Rehome">Whether a row moves to the region where it is used.</param>
    [Encoded(2, 5)]
    public sealed record RegionalByRow(string Column, RegionRule? As = null, RehomePolicy Rehome = RehomePolicy.Never) : TableLocality
    {
        /// <summary>If it is set, each row is in the region of its parent, and moves with it.</summary>
        public RowParent? Follows { get; init; }
    }

    /// <summary>Strong reads are local in every region of the database. A write needs a round trip to the farthest region.</summary>
    [Encoded(3, 4)]
    public sealed record Global : TableLocality
    {
        /// <summary>Regions that writes do not wait for. Strong reads in these regions go to the leaseholder.</summary>
        public ImmutableArray<string> Except { get; init; } = [];

        /// <summary>Structural equality.</summary>
        public bool Equals(Global? other) => other is not null && Except.AsSpan().SequenceEqual(other.Except.AsSpan());

        /// <inheritdoc />
        public override int GetHashCode() => Except.Length;
    }
}

/// <summary>The row of another table in whose region a row is stored.</summary>
/// <param name="Table">The table of the parent. It must be regional by row.</param>
/// <param name="Columns">The columns of the following row that have the primary key of the parent.</param>
[Encoded]
public sealed record RowParent(string Table, ImmutableArray<string> Columns)
{
    /// <summary>Structural equality.</summary>
    public bool Equals(RowParent? other) => Table == other?.Table && Columns.AsSpan().SequenceEqual(other.Columns.AsSpan());

    /// <inheritdoc />
    public override int GetHashCode() => HashCode.Combine(Table, Columns.AsSpan().Length);
}

/// <summary>Whether a row moves to the region of its users.</summary>
public enum RehomePolicy : byte
{
    /// <summary>The row stays in its region until a write changes the region column.</summary>
    Never = 1,

    /// <summary>The row moves to the region of its writers.</summary>
    OnWrite = 2,

    /// <summary>The row moves to the region of its readers and writers.</summary>
    OnAccess = 3,
}

/// <summary>
/// Computes the region of a row from its other columns. It is the region of the first case whose conditions all hold. The last case has no
/// conditions, so every row has a region.
/// </summary>
public sealed record RegionRule(ImmutableArray<RegionCase> Cases);

/// <summary>A region, and the conditions for a row to be in it.</summary>
[Encoded]
public sealed record RegionCase(string Region, ImmutableArray<RegionTest> When);

/// <summary>A condition that is true if the column has one of the values. A null matches none.</summary>
[Encoded]
public sealed record RegionTest(string Column, ImmutableArray<Datum> Among);
