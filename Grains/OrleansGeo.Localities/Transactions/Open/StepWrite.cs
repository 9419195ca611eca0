namespace OrleansGeo.Localities;

/// <summary>One write, as a <see cref="WritePlanner"/> takes it. Pure.</summary>
/// <param name="Row">The row, with the defaults of its key filled in.</param>
/// <param name="Write">The write, on the row's key without a partition.</param>
/// <param name="Regional">The write with its region; null unless the table is regional by row.</param>
internal sealed record StepWrite(RowLocations Row, KeyWrite Write, RegionalWrite? Regional)
{
    /// <summary>The columns with new random values that no client has seen yet, for which no other region has to be asked.</summary>
    public ImmutableArray<int> RandomColumns { get; init; } = [];

    /// <summary>True if the client sees them before the commit. They then count only as <see cref="ShownUuids"/>, under locks.</summary>
    public bool IsShown { get; init; }

    /// <summary>For the insert of an update that is made as a deletion and an insert, the name of the deleted row; else null.</summary>
    public Key? Replaces { get; init; }

    /// <summary>For the action of a foreign key, the position of the caller's write that has led to it; else null.</summary>
    public int? Cause { get; init; }

    /// <summary>For a write of SQL, the position of its change among those of the statement; else null.</summary>
    public int? Position { get; init; }

    /// <summary>For an update of SQL, true if it changes a column of a unique index.</summary>
    public bool ChangesUniqueValue { get; init; }

    /// <summary>The same for the indexes to which a foreign key could refer: those without a predicate or an expression.</summary>
    public bool ChangesParentKey { get; init; }

    /// <summary>True if the write only moves the row to the region of its parent. The row then keeps its version for SQL.</summary>
    public bool FollowsParent { get; init; }

    /// <summary>True if the table is regional by row, and the key is known to be in no partition.</summary>
    public bool IsNewEverywhere =>
        Regional is not null && (HasRandomKey || (Regional.HasGeneratedKey && PlantedBug.Is(RandomKeys.BugTrustsShown)));

    /// <summary>True if its key has one of the <see cref="RandomColumns"/>.</summary>
    public bool HasRandomKey => RowLayout.Of(Row.Table) is var layout && layout.KeyPositions.AsSpan().ContainsAny(RandomColumns.AsSpan())
        && (!IsShown || ShownUuids.Concern(layout, layout.KeyPositions));

    /// <summary>True for a write that is allowed if there is no row, and whose place is then known.</summary>
    public bool NeedsNoRow => Write.Kind is WriteKind.Put or WriteKind.Insert or WriteKind.Upsert
        && Write.Precondition is { IfExists: false, IfMatch.IsEmpty: true } && Regional is not { DependsOnRow: true };

    /// <summary>True if the checks or the index entries of the resulting row can take milliseconds.</summary>
    public bool IsCostly => RowLayout.Of(Row.Table) is var layout && (layout.Constraints.IsResultCostly(Write) || layout.HasCostlyIndexes);

    /// <summary>Returns a write to a table that is not regional by row.</summary>
    public static StepWrite Of(TableDescriptor table, ImmutableArray<Datum> key, KeyWrite write) =>
        new(new(table, key, write.Key), write, null);

    /// <summary>Returns a write to a table that is regional by row.</summary>
    public static StepWrite Of(TableDescriptor table, RegionalWrite write) =>
        new(new(table, write.Key, write.Write.Key), write.Write, write);

    /// <summary>Maps a write. Returns null, or the error that prevents it.</summary>
    /// <param name="table">The table.</param>
    /// <param name="given">The write as the user sent it.</param>
    /// <param name="id">The id from which generated values are derived.</param>
    /// <param name="caller">The region of new rows that name none; null for the primary region.</param>
    /// <param name="write">The mapped write.</param>
    public static GeoError? TryMap(TableDescriptor table, RowWrite given, ReadOnlySpan<byte> id, string? caller, out StepWrite write)
    {
        if (table.Spec.Locality is not TableLocality.RegionalByRow)
        {
            var invalid = RowMapper.TryMap(table, given, id, out var key, out var mapped);
            write = invalid is null ? Of(table, key, mapped) : null!;
            return invalid;
        }

        var refused = RegionalWrite.TryMap(table, given, id, RegionalWrite.FallbackOf(table, caller), out var regional);
        write = refused is null ? Of(table, regional) : null!;
        return refused;
    }

    /// <summary>Does the same for a put or insert of a whole row, as <see cref="RowMapper.TryMapRow"/> takes it.</summary>
    /// <param name="layout">The table.</param>
    /// <param name="kind">A put or an insert.</param>
    /// <param name="row">The columns by position. They may be changed.</param>
    /// <param name="namesRegion">If false, the row stays where it is, also in a region that accepts no new rows.</param>
    /// <param name="write">The mapped write.</param>
    public static GeoError? TryMapRow(RowLayout layout, WriteKind kind, Datum[] row, bool namesRegion, out StepWrite write)
    {
        var region = Datum.Null;
        if (layout.Regions is { IsInKey: false } regions)
        {
            region = namesRegion && !regions.IsComputed ? row[regions.Position] : region;
            row[regions.Position] = region;
        }

        var error = RowMapper.TryMapRow(layout, kind, row, out var key, out var mapped);
        if (error is not null || layout.Regions is null)
        {
            write = error is null ? Of(layout.Table, key, mapped) : null!;
            return error;
        }

        error = RegionalWrite.TryPlace(layout, key, mapped, region, out var regional);
        write = error is null ? Of(layout.Table, regional) : null!;
        return error;
    }

    /// <summary>True for an insert whose key may be in several regions, and that some earlier writes have not touched.</summary>
    public bool InsertsUnwrittenKey(WriteBuffer earlier) =>
        Write.Kind == WriteKind.Insert && Row.HasSeveralPlaces && !Row.Places.Any(earlier.ContainsKey);

    /// <summary>True if an index has one of the <see cref="RandomColumns"/>.</summary>
    public bool HasRandomValueIn(RowIndex index) =>
        !RandomColumns.IsEmpty && index.KeyPositions.Take(index.Spec.Columns.Length).Any(RandomColumns.Contains)
        && (!IsShown || ShownUuids.Concern(RowLayout.Of(Row.Table), index));

    /// <summary>Returns the stored key of the row if the write creates it.</summary>
    /// <param name="caller">The region of new rows that name none.</param>
    public Key NewPlace(string caller)
    {
        if (!Row.HasSeveralPlaces)
        {
            return Row.Places[0];
        }

        var layout = RowLayout.Of(Row.Table);
        var usual = layout.Column(layout.Regions!.Position).Default?.AsString();
        var fallback = RegionalWrite.FallbackOf(Row.Table, usual is not null && Row.Table.OpenIn(usual) is not null ? usual : caller);
        return Row.In(Regional?.Home?.Region) ?? Row.In(fallback.Region) ?? Row.Places[0];
    }

    /// <summary>Returns the stored key in the region that the write names, or that its result computes; null without one.</summary>
    public Key? RegionPlace(byte[] result)
    {
        if (!Row.HasSeveralPlaces)
        {
            return null;
        }

        var layout = RowLayout.Of(Row.Table);
        return Row.In(Regional?.Home?.Region ?? layout.Regions!.Compute(layout.Decode(Row.Key.AsSpan(), result)));
    }
}
