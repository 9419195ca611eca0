using OrleansGeo.Transactions;

namespace OrleansGeo.Localities;

/// <summary>Executes the steps of an open transaction, from names and values as users send them to the answer.</summary>
internal sealed class OpenSteps(
    GatewayServices core, CatalogReader catalog, RowReads rowReads, TableScans tableScans, FixedTimestampReads fixedReads,
    TransactionReads transactionReads, IntentResolver resolver)
{
    // The outcome is recorded for as long as the commit can be repeated.
    private static readonly long s_nameKeptMs = (long)GeoLimits.IdleTimeoutMax.TotalMilliseconds + RequestName.UnnamedRetainMs;

    private readonly OpenReads _reads = new(core, transactionReads);
    private readonly TransactionRowLocator _locator = new(core, new(core, transactionReads));
    private readonly OpenScans _scans = new(core, new(core, transactionReads));
    private readonly ForeignKeyEnforcer _writer = new(core, transactionReads, rowReads);

    /// <summary>Checks whether a transaction can begin. Returns null, or the error that prevents it.</summary>
    public async Task<GeoError?> CheckAsync(RequestState scope, string database, TransactionBegin begin)
    {
        if (begin.AsOf is { } asOf && fixedReads.Named(new ReadBound.At(asOf), scope).Error is { } unreadable)
        {
            return unreadable with { Field = "asOf" };
        }

        return (await catalog.DatabaseAsync(scope, database)).Error;
    }

    /// <summary>Executes a step.</summary>
    public async Task<GeoResult<TransactionAnswer>> RunAsync(RequestState scope, TransactionState transaction, TransactionStep step)
    {
        return step switch
        {
            TransactionStep.Read read => await ReadAsync(scope, transaction, read.Rows),
            TransactionStep.Scan scan => await ScanAsync(scope, transaction, scan),
            TransactionStep.Write write => await WriteAsync(scope, transaction, write.Writes),
            TransactionStep.Savepoint savepoint => AddSavepoint(scope, transaction, savepoint.Name),
            TransactionStep.RollbackTo back => RollBackTo(scope, transaction, back.Name),
            TransactionStep.Commit => await CommitAsync(scope, transaction),
            _ => scope.Ok<TransactionAnswer>(new TransactionAnswer.Done()),
        };
    }

    private async Task<GeoResult<TransactionAnswer>> ReadAsync(
        RequestState scope, TransactionState transaction, ImmutableArray<TransactionRead> reads)
    {
        if (reads.Length > GeoLimits.TransactionStepsMax)
        {
            return Fail(scope, OpenTransactionErrors.TooMany("reads", "the step has too many reads", GeoLimits.TransactionStepsMax));
        }

        if (transaction.AsOf is { } asOf)
        {
            return await ReadAsOfAsync(scope, transaction, reads, asOf);
        }

        var rows = new RowLocations[reads.Length];
        for (var i = 0; i < reads.Length; i++)
        {
            var (table, error) = await TableAsync(scope, transaction, reads[i].Table);
            var key = default(Key);
            if ((error ?? RowMapper.TryKey(table!.Info, reads[i].Key, out key)
                ?? RowLayout.Of(table.Info).Regions?.PartitionOf(reads[i].Key.AsSpan()).Error) is { } refused)
            {
                return Fail(scope, TransactionMapper.At("reads", i, refused));
            }

            rows[i] = new(table!.Info, reads[i].Key, key);
        }

        var (found, unread) = await _locator.FindAsync(scope, transaction, rows);
        if (found is null)
        {
            return Fail(scope, unread!);
        }

        var answer = rows.Select(row => TransactionRowLocator.Seen(transaction, row, found) is { } seen
            ? RowMapper.ToRow(row.Table, row.Key, seen)
            : null);
        return Ok(scope, transaction, new TransactionAnswer.Rows([.. answer]));
    }

    private async Task<GeoResult<TransactionAnswer>> ReadAsOfAsync(
        RequestState scope, TransactionState transaction, ImmutableArray<TransactionRead> reads, HlcTimestamp asOf)
    {
        var rows = new VersionedRow?[reads.Length];
        foreach (var table in reads.Select((read, i) => (read, i)).GroupBy(one => one.read.Table, StringComparer.Ordinal))
        {
            var (keys, places) = (table.Select(one => one.read.Key), table.Select(one => one.i).ToArray());
            var found = await rowReads.ReadManyAsync(scope, new(transaction.Database, table.Key), [.. keys], new ReadBound.At(asOf));
            if (!found.IsOk)
            {
                return new(null, found.Error, found.Meta);
            }

            for (var i = 0; i < places.Length; i++)
            {
                rows[places[i]] = found.Value.Items[i];
            }
        }

        return scope.Ok<TransactionAnswer>(new TransactionAnswer.Rows([.. rows]), $"at;ts={asOf}", asOf, StalenessOf(asOf));
    }

    private async Task<GeoResult<TransactionAnswer>> ScanAsync(RequestState scope, TransactionState transaction, TransactionStep.Scan scan)
    {
        var name = new TableRef(transaction.Database, scan.Table);
        if (transaction.AsOf is { } asOf)
        {
            var page = await tableScans.ScanAsync(scope, name, scan.Request, new ReadBound.At(asOf));
            return new(page.IsOk ? new TransactionAnswer.Page(page.Value) : null, page.Error, page.Meta);
        }

        var (table, error) = await TableAsync(scope, transaction, name.Table);
        var (builder, span) = ((ScanPageBuilder)null!, default(KeySpan));
        if ((error ?? ScanPageBuilder.TryPlan(
            table!.Info, name, scan.Request, core.Host, out builder, out span, out _)) is { } refused)
        {
            return Fail(scope, refused);
        }

        if (span.IsEmpty || !builder.PlacesOf(span).Any())
        {
            return Ok(scope, transaction, new TransactionAnswer.Page(builder.End()));
        }

        if (transaction.ReadAt < builder.ReadableFrom)
        {
            return Fail(scope, OpenTransactionErrors.Conflict($"the index {scan.Request.Index} was added after the transaction began"));
        }

        var (rest, unread) = await _scans.ScanAsync(scope, transaction, [(builder, span)]);
        return unread is null
            ? Ok(scope, transaction, new TransactionAnswer.Page(builder.End(rest[0], transaction.ReadAt!.Value)))
            : Fail(scope, unread);
    }

    private async Task<GeoResult<TransactionAnswer>> WriteAsync(
        RequestState scope, TransactionState transaction, ImmutableArray<TransactionWrite> given)
    {
        if (transaction.IsReadOnly || given.Length > GeoLimits.TransactionStepsMax)
        {
            return Fail(scope, transaction.IsReadOnly
                ? OpenTransactionErrors.ReadOnly()
                : OpenTransactionErrors.TooMany("writes", "the step has too many writes", GeoLimits.TransactionStepsMax));
        }

        if (Upserts.RefuseIn(given) is { } upsert)
        {
            return Fail(scope, upsert);
        }

        (given, var incomplete) = await core.Defaults.CompleteStepAsync(scope, transaction.Database, given);
        if (incomplete is not null)
        {
            return Fail(scope, incomplete);
        }

        var tables = new (TableDescriptor? Table, GeoError? Error)[given.Length];
        for (var i = 0; i < given.Length && (i == 0 || tables[i - 1].Error is null); i++)
        {
            var (table, error) = await TableAsync(scope, transaction, given[i].Table);
            tables[i] = (table?.Info, error);
        }

        // Generated values are derived from a new id for each step: a step that was executed is never executed again.
        var id = core.RandomId();
        var caller = scope.Options.Region ?? core.Host.Self.Region;
        var writes = new StepWrite[given.Length];
        var isCostly = given.Length > 1 && Array.Exists(tables, static one => one.Table is { } table && CostlyWork.HasCostlyChecks(table));
        if (await core.RunAsync(isCostly, Map) is { } unmapped)
        {
            return Fail(scope, unmapped);
        }

        if (await ApplyAsync(scope, transaction, writes, given, caller) is { } refused)
        {
            return Fail(scope, refused);
        }

        return Ok(scope, transaction, new TransactionAnswer.Written([.. writes.Select(static write => write.Row.Key)]));

        GeoError? Map()
        {
            for (var i = 0; i < given.Length; i++)
            {
                var writeId = TransactionMapper.WriteId(id.AsSpan(), i);
                if ((tables[i].Error ?? StepWrite.TryMap(tables[i].Table!, given[i].Write, writeId, caller, out writes[i])) is { } invalid)
                {
                    return TransactionMapper.At("writes", i, invalid);
                }
            }

            return null;
        }
    }

    private async ValueTask<GeoError?> ApplyAsync(
        RequestState scope, TransactionState transaction, StepWrite[] writes, ImmutableArray<TransactionWrite> given, string caller)
    {
        if (!TriggeredWriter.IsNeededFor(writes))
        {
            return await _writer.WriteAsync(scope, transaction, writes, caller, mayDefer: true);
        }

        var sent = given.Select(static one => one.Write);
        var fault = await _writer.WriteWithTriggersAsync(scope, transaction, [.. writes.Zip(sent)], caller);
        return fault?.Cause is { } cause ? TransactionRefusals.Write(cause, fault.Whole) : fault?.Error;
    }

    private static GeoResult<TransactionAnswer> AddSavepoint(RequestState scope, TransactionState transaction, string name) =>
        name.Length is 0 or > GeoLimits.NameCharsMax
            ? Fail(scope, new(
                GeoErrorKind.Invalid,
                "bad-savepoint",
                $"the name of a savepoint must have 1 to {GeoLimits.NameCharsMax} characters",
                "name"))
            : transaction.Savepoints.TryAdd(name) ? Ok(scope, transaction, new TransactionAnswer.Done())
            : Fail(scope, OpenTransactionErrors.TooMany(
                "name", "the transaction has too many savepoints, or they hold too much data", GeoLimits.SavepointsMax));

    private static GeoResult<TransactionAnswer> RollBackTo(RequestState scope, TransactionState transaction, string name) =>
        transaction.Savepoints.TryRollBackTo(name)
            ? Ok(scope, transaction, new TransactionAnswer.Done())
            : Fail(scope, new(GeoErrorKind.NotFound, "savepoint-not-found", $"the transaction has no savepoint {name}", "to"));

    private async Task<GeoResult<TransactionAnswer>> CommitAsync(RequestState scope, TransactionState transaction)
    {
        if (await _writer.CheckDeferredAsync(scope, transaction, static _ => true) is { } fault)
        {
            return Fail(scope, fault.Whole);
        }

        if (transaction.UsesKeyBlocks && await new KeyBlockReads(core, _reads, scope, transaction).SettleAsync() is { } unsettled)
        {
            return Fail(scope, unsettled);
        }

        // A commit that is in doubt must be found again, so its anchor stays.
        var body = new OpenBody(core, _reads, transaction, transaction.Anchor);
        if (transaction is { Anchor: null, IsInDoubt: false } && !body.Plan.Writes.IsEmpty
            && TransactionAnchors.Choose(core, body.Plan, body.IsStrict ? body.ReadOnlyKeys : []) is { } anchor)
        {
            transaction.Anchor = anchor;
            body = new(core, _reads, transaction, anchor);
        }

        if (!body.Plan.Writes.IsEmpty)
        {
            var name = new RequestName(transaction.Handle.Id, RowWrites.EmptyBodyHash, s_nameKeptMs);
            var coordinator = new TransactionCoordinator(core, resolver, transactionReads, scope, body, name, isNamed: true);
            var made = await coordinator.RunAsync();
            if (transaction.IsInDoubt && GatewayServices.IsOutdated(made.Error))
            {
                // The earlier commit may have succeeded before the table changed. Its outcome is found without a schema version.
                scope.Schema.Tables = null;
                made = await coordinator.RefuseUnlessCommittedAsync(OpenBody.Changed);
            }

            return new(made.IsOk ? new TransactionAnswer.Committed(made.Value) : null, made.Error, made.Meta);
        }

        var at = transaction.ReadAt ?? transaction.AsOf ?? core.Host.Clock;
        if (transaction.IsStrict && transaction.ReadAt is not null
            && await _reads.RefreshAsync(
                scope, transaction, new(body.ReadOnlyKeys, body.Spans, null), at, at, isNewest: true) is { } error)
        {
            return Fail(scope, error);
        }

        return Ok(scope, transaction, new TransactionAnswer.Committed(new(at, [], [])));
    }

    private double StalenessOf(HlcTimestamp at) => Math.Max(0, core.Host.Clock.WallMillis - at.WallMillis);

    private static GeoResult<TransactionAnswer> Ok(RequestState scope, TransactionState transaction, TransactionAnswer answer)
    {
        if (transaction.ReadAt is { } at)
        {
            scope.AddTimestamp(at);
        }

        return scope.Ok(answer, "strong", transaction.ReadAt);
    }

    private static GeoResult<TransactionAnswer> Fail(RequestState scope, GeoError error) => scope.Fail<TransactionAnswer>(error);

    private async ValueTask<(TableRecord? Table, GeoError? Error)> TableAsync(RequestState scope, TransactionState transaction, string name)
    {
        var (table, error) = await catalog.TableAsync(scope, new(transaction.Database, name));
        error ??= await _reads.ReachAsync(scope, transaction, table!.Info);
        return error is null ? (table, null) : (null, error);
    }
}
