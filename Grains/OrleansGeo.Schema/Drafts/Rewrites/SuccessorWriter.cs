namespace OrleansGeo.Schema.Drafts;

/// <summary>
/// Adds converted rows to a successor, and removes them again. No other request uses that table yet, so this needs no transactions. Each
/// insert is executed once, so a key that is taken shows a duplicate. Each method returns null, or the error that ends the rewrite.
/// </summary>
/// <param name="core">The gateway.</param>
/// <param name="services">The parts of drafts.</param>
/// <param name="conversion">The conversion.</param>
/// <param name="numberIndex">The index that keeps the number of each row by its former key; null if no row is removed again.</param>
internal sealed class SuccessorWriter(
    GatewayServices core, DraftServices services, RowConversion conversion, long? numberIndex, DraftEvaluator evaluate)
{
    /// <summary>Test builds only: of two rows with the same new key or unique value, one is lost.</summary>
    public const string BugIgnoresDuplicates = "rewrites.ignores-duplicates";

    /// <summary>Test builds only: a new key or unique value is compared only with the rows of its own region.</summary>
    public const string BugIgnoresRegions = "rewrites.ignores-other-regions";

    private const int NumberId = 1;

    /// <summary>The number of rows that got a number.</summary>
    public long Numbered { get; private set; }

    /// <summary>The newest version that it has written.</summary>
    public HlcTimestamp Newest { get; private set; }

    /// <summary>Inserts rows. One that may have been added before gets the number that it had.</summary>
    public async Task<GeoError?> AddAsync(RequestState scope, IReadOnlyList<FoundValue> rows, bool mayBeKnown)
    {
        long?[]? known;
        GeoError? error = null;
        if (mayBeKnown)
        {
            (known, error) = await NumbersOfAsync(scope, rows);
        }
        else
        {
            known = new long?[rows.Count];
        }

        if (known is null)
        {
            return error;
        }

        var numbers = Array.ConvertAll(known, number => number ?? (conversion.NeedsNumbers ? Numbered++ : 0));
        var notes = numberIndex is null ? [] : rows.Select((row, i) => NoteOf(row, numbers[i])).Where((_, i) => known[i] is null);
        (var writes, error) = await ConvertAsync(scope, rows, numbers, notes);
        var taken = new HashSet<Key>();
        error ??= await WriteAsync(scope, writes, taken) ?? await FindRivalsAsync(scope, writes, taken);
        return error ?? (taken.Count == 0 || PlantedBug.Is(BugIgnoresDuplicates) ? null : conversion.Duplicate(taken.Min()));
    }

    /// <summary>Removes rows, given as they were when they were added.</summary>
    public async Task<GeoError?> RemoveAsync(RequestState scope, IReadOnlyList<FoundValue> rows)
    {
        var (numbers, error) = await NumbersOfAsync(scope, rows);
        if (numbers is null)
        {
            return error;
        }

        (var writes, error) = await core.Host.RunBesideAsync(() => Convert(rows, Array.ConvertAll(numbers, static one => one ?? 0), []));
        return error ?? await WriteAsync(scope, Array.ConvertAll(writes, static write => KeyWrite.Nothing(write.Key)), taken: null);
    }

    private async Task<(KeyWrite[] Writes, GeoError? Error)> ConvertAsync(
        RequestState scope, IReadOnlyList<FoundValue> rows, long[] numbers, IEnumerable<KeyWrite> others)
    {
        if (!conversion.NeedsSql || rows.Count == 0)
        {
            return await core.Host.RunBesideAsync(() => Convert(rows, numbers, others));
        }

        var (writes, fault) = (others.ToList(), default(GeoError));
        var error = await evaluate(scope, rows.Count, async sql =>
        {
            for (var i = 0; i < rows.Count && fault is null; i++)
            {
                fault = await conversion.TryAddAsync(rows[i], numbers[i], writes, sql);
            }

            writes.Sort(static (a, b) => a.Key.CompareTo(b.Key));
        });
        return (error ?? fault) is { } failure ? ([], failure) : ([.. writes], null);
    }

    private (KeyWrite[] Writes, GeoError? Error) Convert(IReadOnlyList<FoundValue> rows, long[] numbers, IEnumerable<KeyWrite> others)
    {
        var writes = others.ToList();
        for (var i = 0; i < rows.Count; i++)
        {
            if (conversion.TryAdd(rows[i], numbers[i], writes) is { } fault)
            {
                return ([], fault);
            }
        }

        writes.Sort(static (a, b) => a.Key.CompareTo(b.Key));
        return ([.. writes], null);
    }

    private Key NoteKeyOf(FoundValue row) =>
        TableKeys.Row(conversion.PartitionFor(row.Key), numberIndex!.Value, RowMapper.KeyOf(row.Key).AsSpan());

    private KeyWrite NoteOf(FoundValue row, long number) =>
        new(WriteKind.Put, NoteKeyOf(row), RowCodec.Encode([new ColumnValue(NumberId, Datum.FromInt64(number))]), Precondition.None);

    private async Task<(long?[]? Numbers, GeoError? Error)> NumbersOfAsync(RequestState scope, IReadOnlyList<FoundValue> rows)
    {
        if (numberIndex is null)
        {
            return (new long?[rows.Count], null);
        }

        Key[] keys = [.. rows.Select(NoteKeyOf)];
        var (found, error) = await ReadAsync(scope, keys);
        return (found is null ? null : Array.ConvertAll(keys, key => NumberIn(found[key].Value)), error);

        static long? NumberIn(byte[]? note) => note is null ? null : RowCodec.Decode(note)[0].Value.AsInt64();
    }

    private async Task<GeoError?> FindRivalsAsync(RequestState scope, KeyWrite[] writes, HashSet<Key> taken)
    {
        Key[] rivals = [];
        if (!PlantedBug.Is(BugIgnoresRegions))
        {
            rivals = await core.Host.RunBesideAsync(() => writes.SelectMany(conversion.RivalsOf).ToArray());
        }

        var (found, error) = await ReadAsync(scope, rivals);
        taken.UnionWith(found?.Values.Where(static rival => rival.Value is not null).Select(static rival => rival.Key) ?? []);
        return error;
    }

    private Task<(Dictionary<Key, FoundValue>? Found, GeoError? Error)> ReadAsync(RequestState scope, Key[] keys) =>
        services.ReadAsync(scope, keys, HlcTimestamp.Later(Newest, core.Host.Clock));

    private async Task<GeoError?> WriteAsync(RequestState scope, KeyWrite[] writes, HashSet<Key>? taken)
    {
        var (newest, error) = await services.PutAsync(scope, writes, taken);
        Newest = HlcTimestamp.Later(Newest, newest);
        return error;
    }
}
