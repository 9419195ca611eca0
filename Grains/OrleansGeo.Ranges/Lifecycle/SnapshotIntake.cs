namespace OrleansGeo.Ranges;

/// <summary>
/// The limits that all arriving snapshots of a node share. It bounds the memory of what waits for the disk, and lets complete snapshots
/// take turns, so that one turn installs only a few milliseconds' worth of them.
/// </summary>
internal sealed class SnapshotIntake(Node node)
{
    // The windows of four senders.
    private const long BacklogBytesMax = 4 * SnapshotSender.WindowBytesMax;

    // Runs that wait need no memory, but they show that storage cannot keep up.
    private const long WaitingRunsBytes = BacklogBytesMax / 8;

    // Estimates of the time that an installation takes.
    private const long TurnMicros = 4_000;
    private const long InstallMicrosMin = 100;
    private const long BytesPerMicro = 128;

    // The leader keeps the log after a snapshot only for a while. So a snapshot does not wait forever until storage is prepared.
    private const long PatienceMicros = SnapshotSender.IdleMicros / 2;

    private readonly Queue<Waiting> _waiting = [];
    private MonoTime _freeAt = MonoTime.Never;

    /// <summary>The bytes of parts that wait to be written, and of complete snapshots that wait to be installed.</summary>
    public long BacklogBytes { get; set; }

    /// <summary>True while arriving parts must be dropped. Their receivers request them again.</summary>
    public bool IsFull => BacklogBytes >= BacklogBytesMax;

    /// <summary>Calls <see cref="SnapshotInstaller.Admit"/> when the turn of a complete snapshot has come.</summary>
    public void Enqueue(RangeReplica replica, StagedSnapshot snapshot)
    {
        var now = node.Clock.Mono();
        var bytes = snapshot.MemoryBytes + (snapshot.IsOnDisk ? WaitingRunsBytes : 0);
        BacklogBytes += bytes;
        _waiting.Enqueue(new(replica, snapshot, bytes, now.AddMicros(PatienceMicros)));
        if (_waiting.Count == 1)
        {
            node.Timers.At(MonoTime.Max(now, _freeAt), AdmitSome);
        }
    }

    private void AdmitSome()
    {
        var (now, micros, waits) = (node.Clock.Mono(), 0L, false);
        for (var left = _waiting.Count; left > 0 && micros < TurnMicros; left--)
        {
            var next = _waiting.Dequeue();
            var snapshot = next.Snapshot;
            micros += InstallMicrosMin;
            if (!snapshot.IsDiscarded && now < next.Until && !snapshot.Prepare())
            {
                _waiting.Enqueue(next);
                waits = true;
                continue;
            }

            BacklogBytes -= next.Bytes;
            if (!snapshot.IsDiscarded)
            {
                micros += (snapshot.MemoryBytes / BytesPerMicro) + (snapshot.IsOnDisk ? TurnMicros : 0);
                node.Enter(next.Replica, 0, static (replica, _) => replica.Snapshots.Admit());
            }
        }

        _freeAt = now.AddMicros(waits ? Math.Max(micros, TurnMicros) : micros);
        if (_waiting.Count > 0)
        {
            node.Timers.At(_freeAt, AdmitSome);
        }
    }

    private sealed record Waiting(RangeReplica Replica, StagedSnapshot Snapshot, long Bytes, MonoTime Until);
}
