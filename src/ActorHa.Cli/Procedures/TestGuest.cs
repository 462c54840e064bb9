using ActorHa.Ports.Api;

namespace ActorHa.Cli.Procedures;

/// <summary>The self-test's guest, as its hosts report it. It remembers every write that was ever seen on the disk.</summary>
internal sealed class TestGuest(ClusterOperator cluster, string storage)
{
    public const string Name = SelfTestRequest.Guest;

    /// <summary>After lost writes, the guest goes on at a sector that was read before.</summary>
    private const int Overlap = 64;

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100), ReadTimeout = TimeSpan.FromSeconds(10);

    private readonly TimeProvider _clock = cluster.Call.Terminal.Clock;

    /// <summary>For each boot, the highest number that was seen.</summary>
    private readonly Dictionary<long, long> _completed = [];

    private readonly Dictionary<string, long> _lastSeenAt = [];

    /// <summary>The newest record that was seen.</summary>
    public TestRecordDto Last { get; private set; } = new(0, 0, 0);

    /// <summary>
    /// The time since this host last showed a new write. The next host may find later writes of the same boot, but only after the outage.
    /// </summary>
    public TimeSpan SinceWriteOn(string host) => _clock.GetElapsedTime(_lastSeenAt[host]);

    public Task<SelfTestAnswerDto> AskAsync(string host, SelfTestAction action, int from = 0) =>
        SendAsync(new(host, action, storage, cluster.Call.Terminal.Operator) { From = from });

    /// <summary>Has a host drill one fence level of another, on which this guest may run.</summary>
    public Task DrillAsync(string host, string target, int level) =>
        SendAsync(new(host, SelfTestAction.Fence, storage, cluster.Call.Terminal.Operator) { Target = target, Level = level });

    /// <summary>Reads the disk wherever the guest runs, until it has a new record there that fits. Returns that host.</summary>
    /// <param name="timeout">The limit for the whole wait.</param>
    /// <param name="fits">Is given the host and the record.</param>
    /// <param name="inspect">Sees every status, and may end the wait with an exception.</param>
    public async Task<string> WaitForWriteAsync(TimeSpan timeout, Func<string, TestRecordDto, bool> fits, Action<StatusDto>? inspect = null)
    {
        // A read from a host that has just lost its power takes long to fail, and must not delay the reads from the next host.
        Dictionary<string, Task<SelfTestAnswerDto>> reads = [];
        var began = _clock.GetTimestamp();
        var reason = "";
        while (_clock.GetElapsedTime(began) < timeout)
        {
            var status = await cluster.StatusAsync();
            inspect?.Invoke(status);
            var vm = ClusterOperator.Vm(status, Name) ?? throw new ProcedureException($"{Name} was removed from the configuration");
            reason = vm.Reason.Length > 0 ? vm.Reason : $"it is {vm.StateName} on {vm.Host}";
            if (vm is { State: VmState.Active, Host: { } host } && !reads.ContainsKey(host))
                reads[host] = AskAsync(host, SelfTestAction.Read, from: Math.Max(1, Last.Sector - Overlap));
            await Task.Delay(Poll, _clock, cluster.Call.Cancel);
            foreach (var (reader, read) in reads.Where(each => each.Value.IsCompleted).ToList())
            {
                reads.Remove(reader);
                if (!read.IsCompletedSuccessfully) reason = read.Exception?.InnerException?.Message ?? reason;
                else if (Note(reader, read.Result.Records) && fits(reader, Last)) return reader;
            }
        }
        throw new ProcedureException($"the guest's next write was not seen within {timeout.TotalMinutes:0} min: {reason}");
    }

    /// <summary>Reads the whole disk on this host, and compares it with all that was seen before.</summary>
    public async Task<SelfTestWriteCheck> CheckAsync(string host)
    {
        var disk = await ReadAsync(host, 1);
        var check = SelfTestWriteCheck.Of(_completed, disk);
        Note(host, disk);
        return check;
    }

    /// <summary>Reads what was written since the last look, so that a loss of it would be noticed.</summary>
    public async Task CatchUpAsync(string host) => Note(host, await ReadAsync(host, Last.Sector + 1));

    private Task<SelfTestAnswerDto> SendAsync(SelfTestRequest request) =>
        cluster.Call.Agent.RequestAsync<SelfTestRequest, SelfTestAnswerDto>(
            ApiContract.SelfTest,
            request,
            request.Action == SelfTestAction.Read ? ReadTimeout : ClusterOperator.StepTimeout,
            cluster.Call.Cancel);

    private async Task<List<TestRecordDto>> ReadAsync(string host, int from)
    {
        List<TestRecordDto> records = [];
        while (true)
        {
            var page = (await AskAsync(host, SelfTestAction.Read, from: from)).Records;
            records.AddRange(page);
            // The guest goes on writing, so the last page is short and not empty.
            if (page.Count == 0 || page[^1].Sector < from + SelfTestRequest.MinSectorsPerRead) return records;
            from = page[^1].Sector + 1;
        }
    }

    /// <summary>Whether any of these records is new.</summary>
    private bool Note(string host, IEnumerable<TestRecordDto> records)
    {
        var before = Last;
        foreach (var record in records.Where(record => record.Number > _completed.GetValueOrDefault(record.Boot)))
        {
            _completed[record.Boot] = record.Number;
            Last = record;
            _lastSeenAt[host] = _clock.GetTimestamp();
        }
        return Last != before;
    }
}
