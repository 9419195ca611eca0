namespace OrleansGeo.Schema.Tenants;

/// <summary>
/// Keeps the prepared writes of a switch equal to those that would move the followers of a tenant at a timestamp. A row belongs to the
/// tenant if its parent does, so the tables are read parents first. Each round reads only the rows that have changed since the last one.
/// </summary>
internal sealed class TenantCopy(MoveCalls calls, RowServices rows, MovedTables tables, SwitchClient ranges, MemoryShare memory)
{
    /// <summary>Test builds only: the prepared writes of the former values of a row stay.</summary>
    public const string BugKeepsOldWrites = "large-moves.keeps-old-writes";

    /// <summary>Test builds only: the followers of a row that joins or leaves the tenant are not examined again.</summary>
    public const string BugIgnoresFollowers = "large-moves.ignores-followers";

    /// <summary>Test builds only: the former region keeps the grants of the blocks of moved keys.</summary>
    public const string BugKeepsKeyGrants = "large-moves.keeps-key-grants";

    private readonly GatewayServices _core = calls.Core;

    // The rows of each table whose unchanged followers may have joined or left the tenant in this round.
    private readonly Dictionary<long, List<FoundValue>> _turned = [];

    private readonly LinkedChildren _linked = new(calls, tables);

    private HlcTimestamp? _at;

    public TenantMembers Members { get; } = new(tables);

    /// <summary>The number of rows that the switch would move.</summary>
    public long Rows { get; private set; }

    /// <summary>The tables before this key were copied; null once all were.</summary>
    public (int Table, Key Next)? Position { get; private set; } = (0, Key.Min);

    /// <summary>Brings the prepared writes up to the present.</summary>
    public async Task CatchUpAsync()
    {
        var at = _core.Host.NextTimestamp();
        var changes = new SourceChanges(calls, tables, _at, at);
        await changes.BeginAsync();

        // One row may have taken a unique value that another has given up. So all former writes go first.
        foreach (var table in _at is null || PlantedBug.Is(BugKeepsOldWrites) ? [] : tables.Followers)
        {
            await changes.ReadAsync(table.Table, page => WorkAsync(page, change => Withdraw(table, change.Before)));
        }

        foreach (var (position, table) in tables.Followers.Index())
        {
            await changes.ReadAsync(table.Table, async page =>
            {
                await WorkAsync(page, change => Take(table, change));
                Position = Position is null || page.Count == 0 ? Position : (position, page[^1].Key);
            });
            await ExamineFollowersAsync(table, at);
        }

        foreach (var table in tables.Read.Where(table => Members.UncrossedOf(table).Length > 0))
        {
            var (keys, layout) = (Members.UncrossedOf(table), RowLayout.Of(table));
            await changes.ReadAsync(table, page => WorkAsync(
                page.FindAll(static change => change.After is not null),
                change => Members.NoteReferences(keys, change.Key, layout.Decode(change.After!))));
        }

        await _linked.ExamineAsync(Members, at);
        await ranges.SendAsync();
        _turned.Clear();
        (_at, Position) = (at, null);
    }

    /// <summary>Returns true if a round up to a timestamp would change nothing. No write can then appear at or below it.</summary>
    public async Task<bool> IsCurrentAsync(MoveCalls hurried, HlcTimestamp at)
    {
        var (changes, isCurrent) = (new SourceChanges(hurried, tables, _at, at) { PassesSwitch = true }, true);
        await changes.BeginAsync();
        foreach (var table in tables.Read.TakeWhile(_ => isCurrent))
        {
            // Checking each row and its parents is enough: a new row joins the tenant only below a row that was already a member.
            ForeignKey[] keys = [.. Members.UncrossedOf(table), .. tables.Tenant.Tables.Keys.Where(key => key.Child.Id == table.Id)];
            await changes.ReadAsync(table, async page => isCurrent &= !await _core.RunAsync(IsLarge(page), () => page.Exists(change =>
                Members.Has(change.Key) || (change.After is { } after && RowLayout.Of(table).Decode(after) is var row
                    && Array.Exists(keys, key => Members.Has(tables.ParentOf(key, row)))))));
        }

        return isCurrent;
    }

    private static bool IsLarge<T>(List<T> page) => page.Count > KeySteps.RowsOnThreadMax;

    private async Task WorkAsync<T>(List<T> page, Action<T> work)
    {
        await _core.RunAsync(IsLarge(page), (page, work), static one => one.page.ForEach(one.work));
        if (memory.Set(Members.Bytes + SourceChanges.KeptBytesMax + SwitchClient.UnsentBytesMax, isLasting: true) is { } full)
        {
            throw new MoveStoppedException(full);
        }

        if (ranges.MustSend)
        {
            await ranges.SendAsync();
        }
    }

    private void Withdraw(MovedTable table, FoundValue? stored)
    {
        if (stored is not null && Members.Has(stored.Key))
        {
            var row = RowLayout.Of(table.Table).Decode(stored);
            table.WritesOf(stored, row).ForEach(write => ranges.Add(new(WriteKind.Delete, write.Key, default, Precondition.None)));
            SetValues(table, row, belongs: false);
        }
    }

    private void SetValues(MovedTable table, Datum[] row, bool belongs)
    {
        foreach (var key in table.KeysByValue)
        {
            if (RowReferences.ValuesOf(row, key.ParentColumns) is { } values)
            {
                Members.Set(tables.PlaceOf(key, values), belongs);
            }
        }
    }

    private bool Belongs(MovedTable table, Datum[]? row) => row is not null && Members.Has(tables.ParentOf(table.Following, row));

    private void Take(MovedTable table, SourceChange change)
    {
        var row = change.After is null ? null : RowLayout.Of(table.Table).Decode(change.After);
        var belongs = Belongs(table, row);
        if (_at is not null)
        {
            _linked.Note(table.Table, Members.Has(change.Key) ? change.Before : null, belongs ? row : null);
        }

        if (belongs)
        {
            table.WritesOf(change.After!, row!).ForEach(ranges.Add);
            SetValues(table, row!, belongs: true);
            if (table.GrantOf(row!) is { } grant && !PlantedBug.Is(BugKeepsKeyGrants))
            {
                ranges.Add(KeyWrite.Nothing(grant));
            }
        }

        if (!Members.Set(change.Key, belongs))
        {
            return;
        }

        Rows += belongs ? 1 : -1;
        var isTransfer = change is { Before: not null, After: not null };

        // Under a foreign key, the followers of a new or deleted row have changed too.
        foreach (var key in _at is null ? [] : tables.Tenant.Tables.KeysTo(table.Table))
        {
            if (isTransfer || FollowingKeys.MayHaveOrphans(key.Child.Spec))
            {
                _turned.TryAdd(key.Child.Id, []);
                _turned[key.Child.Id].Add(new(change.Key, HlcTimestamp.Zero, Value: null));
            }
        }
    }

    // Call it after the changed rows of the table.
    private async Task ExamineFollowersAsync(MovedTable table, HlcTimestamp at)
    {
        var walk = new TenantWalk(_core, rows, tables.Tenant, at);
        var parents = PlantedBug.Is(BugIgnoresFollowers) ? [] : _turned.GetValueOrDefault(table.Table.Id, []);
        walk.AddScans(table.Following.Parent.Table, parents);
        while (walk.Pending.RemoveAll(scan => scan.Partition != table.Source) >= 0 && walk.Pending.ToArray() is [_, ..] pending)
        {
            RowsOfTable page = default;
            await calls.RepeatAsync(async scope =>
            {
                walk.Pending.Clear();
                walk.Pending.AddRange(pending);
                return (page = await walk.NextAsync(scope)).Error;
            });
            await WorkAsync(page.Rows, stored =>
            {
                if (Members.Has(stored.Key) != Belongs(table, RowLayout.Of(table.Table).Decode(stored)))
                {
                    Withdraw(table, stored);
                    Take(table, new(stored.Key, stored, stored));

                    // The row has not changed, so it is not compared with its other parents.
                    Array.ForEach(Members.UncrossedOf(table.Table), Members.NoteCrossed);
                }
            });
        }
    }
}
