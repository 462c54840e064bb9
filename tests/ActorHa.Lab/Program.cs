using ActorHa.Lab;

return args is ["storage", .. var rest]
    ? await StorageCli.RunAsync(rest, Console.Out, Console.Error)
    : await LabCli.RunAsync(args, Console.Out, Console.Error);
