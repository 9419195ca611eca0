using System.Threading.Channels;
using Orleans;
using Orleans.Runtime;
using OrleansGeo.Clustering;

namespace OrleansGeo.Tests.Orleans.Clustering;

/// <summary>
/// The membership table of a silo that can be killed. After the kill, writes are dropped and reads return the last result.
/// </summary>
internal sealed class KillableTable(MajorityMembershipTable table) : IMembershipTable
{
    private readonly Channel<Exception> _failures = Channel.CreateUnbounded<Exception>();
    private readonly Channel<(MembershipEntry Entry, bool Held)> _updates = Channel.CreateUnbounded<(MembershipEntry, bool)>();
    private volatile MembershipTableData? _last;
    private volatile bool _isKilled;

    public void Kill() => _isKilled = true;

    /// <summary>Waits until a number of further calls has failed because there was no majority.</summary>
    public async Task FailuresAsync(int count, CancellationToken cancellation)
    {
        for (var i = 0; i < count; i++)
        {
            Assert.IsType<MembershipUnavailableException>(await _failures.Reader.ReadAsync(cancellation));
        }
    }

    /// <summary>Waits until the silo has tried to change the entry of another silo. Returns whether the change succeeded.</summary>
    public async Task<bool> ChangedAsync(SiloAddress other, CancellationToken cancellation)
    {
        while (true)
        {
            var (entry, held) = await _updates.Reader.ReadAsync(cancellation);
            if (entry.SiloAddress.Equals(other))
            {
                return held;
            }
        }
    }

    public Task InitializeMembershipTable(bool tryInitTableVersion) => table.InitializeMembershipTable(tryInitTableVersion);

    public Task DeleteMembershipTableEntries(string clusterId) => ChangeAsync(() => table.DeleteMembershipTableEntries(clusterId));

    public Task CleanupDefunctSiloEntries(DateTimeOffset beforeDate) => ChangeAsync(() => table.CleanupDefunctSiloEntries(beforeDate));

    public Task<MembershipTableData> ReadRow(SiloAddress key) => table.ReadRow(key);

    public async Task<MembershipTableData> ReadAll()
    {
        if (_isKilled && _last is { } last)
        {
            return last;
        }

        return _last = await CountedAsync(table.ReadAll);
    }

    public Task<bool> InsertRow(MembershipEntry entry, TableVersion tableVersion) =>
        _isKilled ? Task.FromResult(true) : CountedAsync(() => table.InsertRow(entry, tableVersion));

    public async Task<bool> UpdateRow(MembershipEntry entry, string etag, TableVersion tableVersion)
    {
        if (_isKilled)
        {
            return true;
        }

        var held = await CountedAsync(() => table.UpdateRow(entry, etag, tableVersion));
        _updates.Writer.TryWrite((entry, held));
        return held;
    }

    public Task UpdateIAmAlive(MembershipEntry entry) => ChangeAsync(() => table.UpdateIAmAlive(entry));

    private Task ChangeAsync(Func<Task> change) => _isKilled ? Task.CompletedTask : CountedAsync(async () =>
    {
        await change();
        return true;
    });

    private async Task<T> CountedAsync<T>(Func<Task<T>> call)
    {
        try
        {
            return await call();
        }
        catch (Exception failure)
        {
            _failures.Writer.TryWrite(failure);
            throw;
        }
    }
}
