namespace OrleansGeo.Localities;

/// <summary>One write in a step of an open transaction. Pure.</summary>
/// <param name="Row">The row, with the defaults of its key filled in.</param>
/// <param name="Write">The write, on the row's key without a partition.</param>
/// <param name="Regional">The write with its region; null unless the table is regional by row.</param>
internal sealed record StepWrite(RowLocations Row, KeyWrite Write, RegionalWrite? Regional)
{
    /// <summary>The columns with new random values that no client has seen, for which no other region has to be asked.</summary>
    public ImmutableArray<int> RandomColumns { get; init; } = [];

    /// <summary>For the insert of an update that is made as a deletion and an insert, the name of the deleted row; else null.</summary>
    public Key? Replaces { get; init; }

    /// <summary>For the action of a foreign key, the position of the caller's write that has led to it; else null.</summary>
    public int? Cause { get; init; }

    /// <summary>For a write of SQL, the position of its change among those of the statement; else null.</summary>
    public int? Position { get; init; }

    /// <summary>True if the table is regional by row, and the key is known to be in no partition.</summary>
    public bool IsNewEverywhere => Regional is not null
        && (RowLayout.Of(Row.Table).KeyPositions.Any(RandomColumns.Contains)
            || (Regional.HasGeneratedKey && PlantedBug.Is(RandomKeys.BugTrustsShown)));

    /// <summary>Maps a write. Returns null, or the error that prevents it.</summary>
    /// <param name="table">The table.</param>
    /// <param name="given">The write as the user sent it.</param>
    /// <param name="id">The id from which generated values are derived.</param>
    /// <param name="caller">The region of new rows that name none.</param>
    /// <param name="write">The mapped write.</param>
    public static GeoError? TryMap(TableInfo table, RowWrite given, ReadOnlySpan<byte> id, string caller, out StepWrite write)
    {
        if (table.Spec.Locality is not TableLocality.RegionalByRow)
        {
            var invalid = RowMapper.TryMap(table, given, id, out var key, out var mapped);
            write = invalid is null ? new(new(table, key, mapped.Key), mapped, null) : null!;
            return invalid;
        }

        var refused = RegionalWrite.TryMap(table, given, id, RegionalByRowRequest.FallbackOf(table, caller), out var regional);
        write = refused is null ? new(new(table, regional.Key, regional.Write.Key), regional.Write, regional) : null!;
        return refused;
    }

    /// <summary>Returns the stored key of the row if the write creates it.</summary>
    public Key NewPlace(string caller) => RegionalByRowRequest.PlaceOf(Row, Regional, here: null, after: null, caller);
}
