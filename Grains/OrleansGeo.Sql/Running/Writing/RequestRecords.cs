using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Transactions;
using OrleansGeo.Wire;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// The records of named transactions. Other requests have theirs beside their first row, but the rows of a statement depend on the data.
/// So the anchor is a key without a row, made from the request id, in the first table that the text writes. In a table that is regional
/// by row, it is in the region that the parameters name, or else in the caller's home region, or else in the first partition. If the
/// partitions have changed, the earlier places are searched first, as <see cref="IdempotencyLookup"/> explains.
/// </summary>
internal sealed class RequestRecords(GatewayServices core, RowServices rows)
{
    /// <summary>Test builds only: a record is not searched where it was kept before the partitions of its table changed.</summary>
    public const string BugForgetsEarlierPlaces = "sql.forgets-earlier-places";

    // Values take more memory than bytes of their encoding. Larger results are not encoded to find out that they do not fit.
    private const long ResultBytesMax = 16L * RequestName.AnswerBytesMax;
    private const int DetailCharsMax = 1_000;
    private const int FactCharsMax = 2_000;
    private const int NamingParametersMax = 16;
    private const string BlockFact = "runsAsBlock";
    private const string WithheldDetail =
        "the request has failed before; its message is not kept, because rows must stay in their regions, or were erased";

    private static readonly RecordFormat<SqlOutcome> s_format = new("the outcome of SQL", StoreCodec.Write, StoreCodec.ReadSqlOutcome);

    /// <summary>
    /// The error that is recorded for a request that runs as a <see cref="RequestBlock"/>. The receipt of the block has the outcome.
    /// </summary>
    public static GeoError BlockMark { get; } =
        RequestState.UnknownOutcome with { Facts = ImmutableSortedDictionary<string, string>.Empty.Add(BlockFact, "true") };

    public static bool IsBlockMark(GeoResult<SqlResults> found) => found.Error?.Facts?.ContainsKey(BlockFact) == true;

    public static Key AnchorOf(PartRequest request, TableDescriptor table)
    {
        var partition = table.Spec.Locality is TableLocality.RegionalByRow byRow
            && (NamedRegion(request.Whole.Sql.Parameters, table, byRow.As) ?? request.RecordRegion) is { } region
            ? table.PartitionIn(region) : null;
        return TableKeys.Row(partition?.Id ?? table.Id, SequenceCounter.Index, Datum.FromUuid(new(request.Name.Id.AsSpan())));
    }

    /// <summary>Returns the form of an outcome in a record. Results that do not fit are left out.</summary>
    /// <param name="outcome">The outcome.</param>
    /// <param name="resultBytes">The memory of its rows.</param>
    /// <param name="mayShowRows">False if it may show values that must not be stored in the region of the record.</param>
    public static ImmutableArray<byte> Encode(SqlOutcome outcome, long resultBytes, bool mayShowRows)
    {
        if (outcome.Error is { } error && (!mayShowRows || error.Detail.Length > DetailCharsMax))
        {
            var detail = mayShowRows ? DatumText.Quote(error.Detail) : WithheldDetail;
            outcome = outcome with { Error = error with { Detail = detail, Facts = error.Facts?.Remove(SqlFacts.Detail) } };
        }

        // RAISE can put any text into these fields. A record without its error would say that the request has committed.
        if (outcome.Error is { Facts: { } facts } failed)
        {
            var omitted = facts.Where(one => one.Value.Length > FactCharsMax || one.Key is SqlFacts.Notices or SqlFacts.Warnings
                || (one.Key == SqlFacts.Hint && !mayShowRows && CodeErrors.IsRaised(failed)));
            outcome = outcome with { Error = failed with { Facts = facts.RemoveRange(omitted.Select(static one => one.Key)) } };
        }

        var hasValues = outcome.Results?.Items.Any(static result => result is not { Sequences: null, Settings.IsEmpty: true }) == true;
        var fields = hasValues ? (byte)ClusterVersions.Minimum : SinceAttribute.First;
        return resultBytes <= (mayShowRows ? ResultBytesMax : 0)
            && s_format.Encode(outcome, fields) is { Length: <= RequestName.AnswerBytesMax } bytes
            ? [.. bytes]
            : [.. s_format.Encode(outcome with { Results = null, Error = null })];
    }

    /// <summary>Returns a recorded outcome without its rows, and without the message of its error.</summary>
    public static ImmutableArray<byte> WithoutValues(ImmutableArray<byte> answer)
    {
        var outcome = Decode(answer);
        var hasRows = outcome.Results?.Items.Any(static result => !result.Rows.IsEmpty || !result.Warnings.IsEmpty) == true;
        return hasRows || outcome.Error is not null ? Encode(outcome, resultBytes: hasRows ? 1 : 0, mayShowRows: false) : answer;
    }

    public static SqlOutcome Decode(ImmutableArray<byte> answer) => s_format.Decode(answer.AsSpan());

    /// <summary>Returns the answer to a request whose outcome was committed at a timestamp.</summary>
    public static GeoResult<SqlResults> ResultOf(RequestState scope, SqlOutcome outcome, HlcTimestamp at)
    {
        scope.AddTimestamp(at);
        return outcome.Results is { } results ? scope.Ok(results, "strong", at)
            : scope.Fail<SqlResults>(outcome.Error ?? TransactionRefusals.CommittedWithoutResult(at));
    }

    /// <summary>Returns the answer to a request that was executed when its table had other partitions; null if it was not.</summary>
    public async Task<GeoResult<SqlResults>?> FindEarlierAsync(PartRequest request, TableDescriptor table)
    {
        var now = AnchorOf(request, table);
        request.Scope.AddTable(table);
        var places = table.Earlier.GroupBy(earlier => AnchorOf(request, earlier.Table)).Where(place => place.Key != now);
        foreach (var place in PlantedBug.Is(BugForgetsEarlierPlaces) ? [] : places)
        {
            var fenceVersion = place.Any(static earlier => earlier.LeftAt == HlcTimestamp.Zero) ? table.MinSchemaVersion : 0;
            var then = place.First().Table;
            GeoResult<SqlResults>? found;
            if (then.Id == table.Id)
            {
                found = await FindAsync(request, place.Key, fenceVersion);
            }
            else
            {
                found = await FormerOutcomes.AskAsync(
                    core, request.Scope, then, part => FindAsync(request with { Scope = part }, place.Key, 0));
            }

            if (found is { } known)
            {
                return known;
            }
        }

        return null;
    }

    /// <summary>Returns the answer to a request that cannot be executed now, if it was executed before; else null.</summary>
    public async Task<GeoResult<SqlResults>?> FindAnywhereAsync(PartRequest request)
    {
        TableDescriptor table;
        try
        {
            var catalog = StoreCatalog.OfNames(core.View, request.Whole.Database, request.Whole.Sql.Connection);
            table = StoreCatalog.InfoOf(TableResolution.FindWritten(request.Part.FirstWritten!, catalog));
        }
        catch (SqlException)
        {
            return null;
        }

        return await FindAsync(request, table);
    }

    /// <summary>Returns the answer to a request that was executed before; null if it was not.</summary>
    public async Task<GeoResult<SqlResults>?> FindAsync(PartRequest request, TableDescriptor table) =>
        await FindEarlierAsync(request, table) ?? await FindAsync(request, AnchorOf(request, table), fenceVersion: 0);

    // This guesses where the rows are. A wrong guess adds a region to the commit, but every repetition must guess the same. So it uses no
    // plan and no column, which may change, but only the regions and their rule, whose changes leave an earlier table.
    private static string? NamedRegion(ImmutableArray<Datum> parameters, TableDescriptor table, RegionRule? rule) => parameters
        .Take(NamingParametersMax).Where(static value => value.Type == DatumType.String)
        .Select(value => rule is null ? table.PartitionIn(value.AsString())?.Region
            : rule.Cases.FirstOrDefault(one => one.When.Any(test => test.Among.Contains(value)))?.Region)
        .FirstOrDefault(static region => region is { Length: > 0 });

    private async Task<GeoResult<SqlResults>?> FindAsync(PartRequest request, Key anchor, int fenceVersion) =>
        await rows.Lookup.FindRecordAsync(request.Scope, anchor, fenceVersion, request.Name) switch
        {
            null or { Outcome: RangeOutcome.Refused } => null,
            { Outcome: RangeOutcome.Written written } => ResultOf(request.Scope, Decode(written.Answer), written.Version),
            { Outcome: RangeOutcome.RequestMismatch } => request.Scope.Fail<SqlResults>(IdempotencyTable.Mismatch),
            { } end => request.Scope.Fail<SqlResults>(end.Error ?? CatalogReader.Unexpected(end.Outcome)),
        };
}
