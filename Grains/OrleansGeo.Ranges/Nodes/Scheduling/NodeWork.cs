namespace OrleansGeo.Ranges;

/// <summary>The kinds of a node's work. <see cref="WorkQueues"/> says in which order they run.</summary>
internal enum WorkKind : byte
{
    /// <summary>Consensus, and the steps of small requests that have begun.</summary>
    Own,

    /// <summary>Heartbeats, and what they need: timers, a turn, and the end of a sync.</summary>
    Urgent,

    /// <summary>The beginning of a small request.</summary>
    Request,

    /// <summary>The beginning of a request for many rows.</summary>
    Bulk,

    /// <summary>A later step of such a request, or of a background job.</summary>
    BulkStep,
}

/// <summary>One piece of a node's work: a task, or a delegate with its state.</summary>
/// <param name="Body">A <see cref="Task"/>, an <see cref="Action{T}"/> of object, or a <see cref="SendOrPostCallback"/>.</param>
/// <param name="State">The argument of a delegate.</param>
/// <param name="Kind">Its kind.</param>
/// <param name="Caller">Equal for all work of one caller; null for the node's own work.</param>
/// <param name="Context">The context in which bulk work runs, so that its later steps are bulk work too.</param>
internal readonly record struct NodeWork(
    object Body, object? State, WorkKind Kind = WorkKind.Own, object? Caller = null, SynchronizationContext? Context = null);
